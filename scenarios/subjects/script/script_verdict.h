#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checker/check.h"
#include "scenarios/client/recorder.h"
#include "scenarios/nemesis/nemesis.h"
#include "scenarios/run/run_result.h"
#include "scenarios/subjects/common/failures/failure.h"
#include "scenarios/subjects/script/declarations.h"

// The parts of a script's verdict that its worlds, or the runs of real stores, need too.
namespace plumbline::harness {

// Objects to a line of NAME.log that FAIL_ON_LOG matches.
void judge_log_line(const Declarations& declared, const std::string& name, const std::string& line,
                    scenarios::Recorder& recorder);

// In a run that was cut short, the nodes have not had their time to settle.
void drop_final_reads(checker::History& history);
// All serves, and a client only waits for lost writes to appear. Then the checker decides.
bool waits_only_for_loss(const scenarios::Stages& stages, const checker::History& history);

// What is known about the end of a run, beside its history.
struct RunEnd {
  bool is_interrupted = false;
  std::optional<programs::Failure> failure = {};
  std::optional<scenarios::Violation> standstill = {};
  std::optional<std::string> untested = {};  // why the run is no pass
  bool needs_operations = true;              // of each function, one that has succeeded
};
// Sets the verdict of a result that has its checks. Only a wrong script or client hides a
// violation.
void decide(const RunEnd& end, const scenarios::Recorder& recorder, scenarios::RunResult& result);

// The cautions about nodes that did not serve in the end.
std::vector<std::string> cautions_about_absence(const scenarios::Stages& stages,
                                                const checker::History& history,
                                                const scenarios::Scenario& scenario = {});
// Those about the other limits of the final phase, and about a loss that `options` allow.
std::vector<std::string> cautions_about_ending(const scenarios::Stages& stages,
                                               const checker::CheckOptions& options,
                                               const scenarios::RunResult& result,
                                               const scenarios::Scenario& scenario = {});

}  // namespace plumbline::harness
