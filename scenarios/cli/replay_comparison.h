#pragma once

#include <string>
#include <vector>

#include "scenarios/run/run_result.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::cli {

// How a replay relates to the run that was recorded.
struct ReplayComparison {
  std::string sentence;  // "trace hash 4c70, identical to the recorded run"
  bool is_identical = false;
  // It differs, although the build and all inputs are known to be the same.
  bool is_nondeterministic = false;
  std::vector<std::string> other_logs = {};  // their names, if only they differ
  std::vector<std::string> changes = {};     // of the inputs, if anything differs
  // Of a replay that shows another verdict or failure than the recorded one: a sentence on both.
  std::string other_outcome = {};
  // The name of a program that the recorded run has had, and that cannot start now.
  std::string missing_program = {};
};

// `run` is the argument from which `file` was loaded. The recorded inputs lie beside that. `line`
// is that of results.jsonl for the replay.
ReplayComparison compare_replay(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result, const std::string& line);

}  // namespace plumbline::cli
