#pragma once

#include <optional>
#include <string>

#include "reports/run/race.h"
#include "scenarios/cli/commands.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::cli {

// Writes the files of a shrunk run, with its complete trace, its race and its page. Returns the
// path of the page, or nothing after a complaint.
std::string record_shrunk_run(const Program& program, const scenarios::RunFile& file,
                              const std::string& directory, std::optional<reports::Why> why = {});

// Without a race, it removes the file of an earlier one.
Status save_race(const std::optional<reports::Race>& race, const std::string& directory);
// The race that was found for the run with this hash, or for its shrunk run. `run` is the run's
// directory or file. Empty if there is none.
std::string saved_race_text(const std::string& run, const std::string& trace_hash);

// Where the run in that directory has preempted threads: "at add (server+0x11a9)". Empty if
// nowhere.
std::string preemptions_in(const std::string& directory);

}  // namespace plumbline::cli
