#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/cli/line_filter.h"
#include "scenarios/spec/scenario.h"
#include "sim/world.h"

namespace plumbline::cli {

// `replay --strace`: collects the system calls of some nodes. A run can have millions, so they are
// filtered as they come, and stay out of its trace.
class StracedCalls {
 public:
  // Errors: kInvalid if the option is given, and the scenario has no program under the supervisor.
  static Status check(const LineFilter& filter, const scenarios::Scenario& scenario);

  // Call this before the first event. The run must not go on after this object has ended.
  // Errors: kInvalid if the run has no such node.
  Status watch(const LineFilter& filter, sim::Simulation& simulation);
  // LineFilter::choose_lines() with the calls. It also fails if one of the nodes has made none.
  Result<std::vector<std::string>> choose_lines(const LineFilter& filter,
                                                const reports::Trace& trace, TrueTime end);

 private:
  std::map<NodeId, std::string> silent_;  // with their names
  std::vector<ChosenLine> lines_;
};

}  // namespace plumbline::cli
