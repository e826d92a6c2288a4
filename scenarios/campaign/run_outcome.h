#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "scenarios/campaign/crashes/recording.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

// How a run ended, as far as it is needed to compare it with other runs.
struct RunOutcome {
  std::string verdict;   // empty: the machine stopped the run
  std::string property;  // of a crash: its kind and its place
  std::string trace_hash;
  Duration at;  // when the failure was seen
  std::uint64_t events = 0;
  // After an endless event: a ShorterEventLimit that all other events of the run stay far below.
  Duration event_limit = {};
  // By id, for the faults that met something (FaultPeriod::met). Empty if the run died.
  struct Meeting {
    Duration started;
    std::vector<std::string> names;
    std::vector<std::string> picks = {};  // see FaultPeriod
  };
  std::map<std::uint32_t, Meeting> meetings = {};
  std::string kind = {};                           // its identity without the system
  std::int64_t operations_max = 0;                 // that one client has come to; 0: unknown
  std::map<std::string, std::uint64_t> logs = {};  // see RunResult
  std::string former_kind = {};                    // see former_kind_of_failure()
  bool passes_otherwise = false;                   // see RunResult

  bool failed() const;
  // Whether it breaks the same property. All liveness failures share one, and so do all assertions,
  // so their causes count.
  bool fails_like(const RunOutcome& other) const;
};

// In the process of a job: runs to the end, and returns the answer for outcome_of().
std::string answer_with_outcome(SimRun& run);
// The same for a run that has been judged.
std::string answer_with_result(const RunResult& result, const SimCluster& cluster);
// The same for a variant of a failed run. A variant that gets far longer, as in a busy loop, ends
// early without a verdict.
std::string answer_as_variant(SimRun& run, const RunOutcome& failure);
RunOutcome outcome_of(const JobEnd& end);

// The request of a run whose trace records nobody reads. Also switches the run's plant on.
RunRequest prepare_trial(const Systems& systems, const RunFile& file);
// A job that answers with the outcome of the run. `systems` outlive it.
ForkPool::Job trial_job(const Systems& systems, RunFile file);
ForkPool::Job variant_job(const Systems& systems, RunFile file, const RunOutcome& failure);
// The same, and it writes the files of the run into `directory`, with the complete trace, also if
// the run dies. If it cannot, the verdict is empty, and the answer is the reason.
ForkPool::Job recording_job(const Systems& systems, RunFile file, std::string directory);
// Runs it in a forked process, and writes its files, also if it dies. Errors: kIo.
Result<RunOutcome> record_run(const Recording& recording);
Recording complete_recording(const Systems& systems, const RunFile& file, std::string directory);

}  // namespace plumbline::scenarios
