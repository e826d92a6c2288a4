#pragma once

#include <string>
#include <string_view>

#include "scenarios/run/run_result.h"
#include "scenarios/subjects/common/failures/stopped.h"
#include "sim/linux/debug/frames/frames.h"

namespace plumbline::programs {

// Why a node has ended its run.
struct Failure {
  scenarios::RunVerdict verdict = scenarios::RunVerdict::kCrash;
  // What the trace has. judge_failure() replaces it by the fingerprint of a stack, if there is one.
  std::string property;
  std::string sentence;
  std::string node;
  std::string last_output = {};
  frames::Stacks stacks = {};
  std::string detail = {};  // of its identity, if the log has one
};

// Keeps the end of a node's stderr in `log`, with room for a long dump of stacks.
void append_log(std::string& log, std::string_view text);
// Its last lines, indented and without control characters.
std::string last_lines_of(std::string_view log);

Failure failure_of(const std::string& node, const Stopped& stopped, std::string_view log);

void replace_verdict(scenarios::RunResult& result, scenarios::RunVerdict verdict,
                     const std::string& property, std::string sentence);
// For a run that has ended early, because of an interrupt or of this failure.
void judge_interrupted(scenarios::RunResult& result);
void judge_failure(const Failure& failure, scenarios::RunResult& result);
// For a command that judge_failure() has judged by its exit: makes its message part of the
// identity.
void identify_by_message(int status, std::string_view log, scenarios::RunResult& result);

}  // namespace plumbline::programs
