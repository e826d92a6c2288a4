#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/campaign/run_outcome.h"

namespace plumbline::scenarios {

// When things have happened in the run of a program. Each run of a program is expensive, so the
// shrinker chooses its candidates by this. Times count from the beginning of the faults.
struct Course {
  struct Operation {
    std::uint32_t client = 0;
    std::uint64_t number = 0;
    Duration at = {};                        // see kOperationTime
    std::optional<std::uint64_t> call = {};  // its place in the history, if it has an own name
    bool is_witness = false;
  };
  struct Period {
    std::uint32_t fault = 0;
    FaultKind kind = FaultKind::kKill;
    Duration started = {};
    std::optional<Duration> ended = {};
    std::vector<std::uint32_t> nodes = {};
    bool was_triggered = false;
  };

  bool was_healthy = false;  // nothing was wrong yet when the final phase began
  // Since the start of the run. Without it, nothing of the following is known.
  std::optional<Duration> faults_began = {};
  Duration faults_ended = {};  // or the run, if that was earlier
  // The last time before that at which the failure showed, or an operation of its witness ended.
  Duration last_sign = {};
  bool has_failed_early = false;  // it was certain before the final phase
  std::vector<Period> faults = {};
  // Only of a server, in the order of time. Neither the preflight nor the final reads count.
  std::vector<Operation> operations = {};
};

// The key of the decision that the operation happens at all.
std::string operation_key(std::uint64_t client, std::uint64_t number);

// When a run stops before its end. Its outcome then has no trace hash.
struct EarlyStop {
  bool if_healthy = false;    // at the beginning of the final phase, without a verdict
  std::string identity = {};  // when its history has this violation, with that as the outcome
};

// A job whose end has both the outcome and the course.
// REQUIRES: the scenario has a program. `systems` outlive the job.
ForkPool::Job course_job(const Systems& systems, RunFile file, EarlyStop stop);
Course course_of(const JobEnd& end);

}  // namespace plumbline::scenarios
