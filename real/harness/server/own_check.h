#pragma once

#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"
#include "real/harness/child_process.h"
#include "real/harness/server/server_file.h"

// The function check of a script. Its input, output and log are files in the `folder` of the logs.
namespace plumbline::harness {

inline constexpr const char* kOwnCheckProperty = "own-check";

// Writes the input, and returns the commands of the shell that call the function. Errors: kIo.
Result<std::string> prepare_own_check(const checker::History& history, const std::string& folder);
// At least one report. A check that has failed without a finding leaves the verdict unknown.
std::vector<checker::Report> read_own_check(const checker::History& history,
                                            const std::string& folder, ProcessEnd end,
                                            const std::vector<std::string>& records,
                                            const ServerFile& file);

}  // namespace plumbline::harness
