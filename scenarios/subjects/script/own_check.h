#pragma once

#include <functional>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "checker/verdict/verdict.h"
#include "scenarios/processes/launch/child_process.h"
#include "scenarios/subjects/script/server_file.h"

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

struct OwnCheckEnd {
  ProcessEnd process;
  std::vector<std::string> records;
};
// Runs commands of the script to their end, with the log check.log in the folder.
using RunOwnCheck =
    std::function<Result<OwnCheckEnd>(const std::string& commands, const std::string& folder)>;
// Errors: kInvalid, if the check fails or complains before it has read any input; kIo.
Status try_own_check(const std::string& folder, const ServerFile& file, const RunOwnCheck& run);
// Whether it treats a ruined history differently. REQUIRES: it has just passed `history`.
bool can_own_check_fail(const checker::History& history, const std::string& folder,
                        const RunOwnCheck& run);

}  // namespace plumbline::harness
