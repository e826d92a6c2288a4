#include "scenarios/swarm/preempting_seeds.h"

#include <algorithm>

#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/occasional_faults.h"
#include "scenarios/swarm/swarm.h"

namespace plumbline::scenarios {
namespace {

// Stops of threads a second, for all nodes together. One takes about 15 microseconds of CPU time.
constexpr std::int64_t kStepsIfNamed = 12'000;
constexpr std::int64_t kStepsByDefault = 2'000;

}  // namespace

void add_preemption(const Scenario& scenario, std::uint64_t seed, Scenario& drawn) {
  const auto has_it = [](const std::vector<FaultKind>& kinds) {
    return std::ranges::count(kinds, FaultKind::kPreempt) > 0;
  };
  const bool is_named = has_it(scenario.swarm->kinds);
  const bool is_occasional =
      has_it(scenario.subject().has_hosts ? scenario.on_hosts().occasional_faults
                                          : allowed_kinds(scenario));
  if (!is_named && !(is_occasional && is_occasionally_on(FaultKind::kPreempt, seed))) return;
  Fault fault{.id = 1,
              .kind = FaultKind::kPreempt,
              .duration = faults_end(drawn),
              .amount = std::max<std::int64_t>(
                  1, (is_named ? kStepsIfNamed : kStepsByDefault) / drawn.cluster.nodes.low)};
  for (const Fault& other : drawn.faults) fault.id = std::max(fault.id, other.id + 1);
  drawn.faults.insert(drawn.faults.begin(), fault);
  if (!is_named) drawn.drawn_kinds.push_back(FaultKind::kPreempt);
}

}  // namespace plumbline::scenarios
