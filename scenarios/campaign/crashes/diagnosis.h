#pragma once

#include <string>

#include "reports/run/death.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/run/run_result.h"
#include "sim/vitals.h"

namespace plumbline::scenarios {

// The property of a run whose event computes or blocks for too long.
inline constexpr const char* kEndlessEvent = "endless event";

// The verdict on a run whose process ended without an answer.
struct Diagnosis {
  RunVerdict verdict = RunVerdict::kCrash;
  std::string property;   // what a shrunk run must keep, such as "SIGSEGV in answer"
  std::string signature;  // of its group: the kind of death and the innermost functions
  std::string sentence;
  sim::Vitals place;
  reports::Death death;
};

// REQUIRES: the job was forked from this process, in which its stack is looked up.
Diagnosis diagnose(const JobEnd& end);

}  // namespace plumbline::scenarios
