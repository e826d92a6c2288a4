#pragma once

#include <string>

#include "scenarios/cli/commands.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::cli {

// Writes the files of a shrunk run, with its complete trace and its page. Returns the path of the
// page, or nothing after a complaint.
std::string record_shrunk_run(const Program& program, const scenarios::RunFile& file,
                              const std::string& directory);

// Where the run in that directory has preempted threads: "at add (server+0x11a9)". Empty if
// nowhere.
std::string preemptions_in(const std::string& directory);

}  // namespace plumbline::cli
