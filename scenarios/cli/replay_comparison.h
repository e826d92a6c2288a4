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
};

// `run` is the argument from which `file` was loaded. The recorded inputs lie beside that.
ReplayComparison compare_replay(const std::string& run, const scenarios::RunFile& file,
                                const scenarios::RunResult& result);

}  // namespace plumbline::cli
