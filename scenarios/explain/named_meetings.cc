#include "scenarios/explain/named_meetings.h"

#include <algorithm>

#include "scenarios/spec/scenario_file.h"

namespace plumbline::scenarios {

std::vector<RunFile> with_named_meetings(const RunFile& run, const RunOutcome& outcome) {
  std::vector<RunFile> variants;
  for (std::size_t i = 0; i < run.scenario.faults.size(); ++i) {
    const Fault& fault = run.scenario.faults[i];
    const auto met = outcome.meetings.find(fault.id);
    const bool is_named = !(fault.trigger ? fault.trigger->probe : fault.only).empty();
    if (met == outcome.meetings.end() || is_named || fault.kind == FaultKind::kPreempt) continue;
    for (const std::string& name : met->second.names) {
      Fault& named = variants.emplace_back(run).scenario.faults[i];
      if (!named.trigger) {
        named.only = name;
        continue;
      }
      named.trigger->probe = name;
      named.trigger->reached_max = 0;
      named.at = microseconds((met->second.started - named.trigger->delay).ns / 1'000 - 1);
      named.at = std::max(named.at, fault.at);
      named.duration = std::min(named.duration, faults_end(run.scenario) - named.at);
    }
  }
  std::erase_if(variants, [](const RunFile& one) { return !problem_of(one.scenario).empty(); });
  return variants;
}

}  // namespace plumbline::scenarios
