#pragma once

#include <string>
#include <string_view>

#include "scenarios/run/run_result.h"

namespace plumbline::programs {

// The files of a node are read-only. A node that fails for that reason has shown no bug.
class RefusedWrite {
 public:
  // `log` is what the node and its supervisor have printed in one step.
  void take_step(const std::string& node, std::string_view log, bool has_ended);
  // If the refusal explains a run that did not pass, the program is unsupported. Otherwise, the
  // sentence of the run names the refusal.
  void revise_verdict(scenarios::RunResult& result) const;

 private:
  std::string node_;
  std::string refusal_;  // the supervisor's words, with its advice
  bool has_hurt_ = false;
};

}  // namespace plumbline::programs
