#pragma once

#include <string>
#include <string_view>

namespace plumbline::reports {

// How a page names the files of a run, so that it still finds them after the output directory has
// moved.

// A link to another page, by its path from this one.
std::string page_link(std::string_view path, std::string_view words);

// A command that replays or checks a run, in a box. `folder` leads from the page to the directory
// of that run, and is empty on the run's own page. Opened from a file, the page replaces the path
// in the command by the place where the run is now.
std::string run_command_box(std::string_view command, std::string_view folder = "");

// A folded box with a command of replay_by_seed(), for a reader who has only the page.
std::string seed_command_box(std::string_view command);

}  // namespace plumbline::reports
