#include "scenarios/subjects/maelstrom/checks.h"

#include <string>

namespace plumbline::programs {

checker::CheckResult check_workload(const scenarios::Scenario& scenario,
                                    const checker::History& history) {
  checker::CheckOptions options{.workload = scenario.workloads.front().kind};
  for (const std::string& level : scenario.program->levels)
    options.level += (options.level.empty() ? "" : ",") + level;
  options.params.quiet_from = ending_of(scenario);
  if (scenario.program->availability_ppm > 0)
    options.params.available_ppm = scenario.program->availability_ppm;
  return checker::check_history(history, options);
}

}  // namespace plumbline::programs
