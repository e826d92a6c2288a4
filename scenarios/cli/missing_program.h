#pragma once

#include <filesystem>
#include <string>

#include "scenarios/run/run_result.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::cli {

// A script may take the silence of a missing program for the failure that it looks for. Returns the
// name of a program that a replay cannot start, unless the recorded run could not either; otherwise
// nothing. `record` is the folder of that run, or empty if only its run.json is left.
std::string missing_program(const std::filesystem::path& record,
                            const scenarios::ProgramSpec& program,
                            const scenarios::RunResult& replayed);

}  // namespace plumbline::cli
