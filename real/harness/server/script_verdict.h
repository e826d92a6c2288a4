#pragma once

#include <optional>
#include <string>
#include <vector>

#include "real/harness/server/script_observer.h"
#include "scenarios/nemesis/nemesis.h"
#include "scenarios/run/run_result.h"

// What the run of a script has tested. In each `result`, a fault has struck only if there is
// evidence that it has reached the server.
namespace plumbline::harness {

// Objects to a line of NAME.log that FAIL_ON_LOG matches.
void judge_log_line(const Declarations& declared, const std::string& name, const std::string& line,
                    scenarios::Recorder& recorder);
// `own_reports` are those of the script's function check.
checker::CheckResult check_script_history(const scenarios::Scenario& scenario,
                                          const checker::History& history,
                                          const checker::CheckOptions& options,
                                          std::vector<checker::Report> own_reports);
// All serves, and a client only waits for lost writes to appear. Then the checker decides.
bool waits_only_for_loss(const scenarios::Stages& stages, const checker::History& history);

// Makes the tallies agree with the periods.
void count_evidence(const scenarios::Scenario& scenario, scenarios::RunResult& result);
// Why the run is no pass: a kind that the user has named never struck, or none did.
std::optional<std::string> lack_of_evidence(const scenarios::RunResult& result);
// The same, or no fault has found the leader, or no node could be read in the end.
std::optional<std::string> untested_by_script(const scenarios::Scenario& scenario,
                                              const scenarios::RunResult& result,
                                              const ScriptObserver& script);

// For a pass: "2 failovers, 5 restarts; faults: partition (2), kill (1); ...".
std::string describe_tested(const scenarios::RunResult& result, const ScriptObserver& script,
                            const scenarios::Stages& stages);
// What the run has not established, and what to change for that.
std::vector<std::string> remarks_on_gaps(const scenarios::RunResult& result,
                                         const ScriptObserver& script,
                                         const scenarios::Nemesis& nemesis);

}  // namespace plumbline::harness
