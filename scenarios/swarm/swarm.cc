#include "scenarios/swarm/swarm.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "nodes/base/assert.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/swarm_faults.h"
#include "scenarios/swarm/swarm_moments.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kMillion = 1'000'000;
// Most kinds that are on are so lightly, and one now and then dominates its seed.
constexpr std::uint64_t kWeights[] = {1, 1, 2, 6};
constexpr std::int64_t kCrowdMax = 12;
constexpr std::int64_t kManyOperations = 30;
constexpr std::int64_t kCrowdValueBytesMax = 2'048;  // longer values cost time, and add no race
constexpr std::uint64_t kFewKindsMax = 4;

std::int64_t between(KeyedRandom& random, const Key& key, Range range) {
  const auto span = static_cast<std::uint64_t>(range.high - range.low) + 1;
  return range.low + static_cast<std::int64_t>(random.below(key, span));
}

// A spread keeps two ends within what the suite allows: some seeds have a steady network, others a
// wild one.
Range narrowed(KeyedRandom& random, const std::string& path, Range range) {
  const std::int64_t high = between(random, Key("swarm.range.high", path), range);
  return {between(random, Key("swarm.range.low", path), {range.low, high}), high};
}

void fix_ranges(Scenario& scenario, KeyedRandom& random) {
  for_each_range(scenario, [&](const std::string& path, Range& range, Drawn drawn) {
    if (range.low == range.high || drawn == Drawn::kKept) return;
    range = drawn == Drawn::kNarrowed ? narrowed(random, path, range)
                                      : Range(between(random, Key("swarm.range", path), range));
  });
}

void choose_workloads(std::vector<WorkloadSpec>& workloads, KeyedRandom& random) {
  std::vector<WorkloadSpec> chosen;
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    const auto on_ppm = static_cast<std::uint64_t>(std::exchange(workloads[i].on_ppm, kMillion));
    if (on_ppm == kMillion || random.chance(Key("swarm.workload").with(i), on_ppm)) {
      chosen.push_back(workloads[i]);
    }
  }
  if (chosen.empty() && !workloads.empty()) chosen.push_back(workloads.front());
  workloads = std::move(chosen);
}

bool has_variety(const Scenario& scenario, const char* change, KeyedRandom& random) {
  return scenario.swarm &&
         random.chance(Key("swarm.varies", change), scenario.swarm->variety_ppm.value_or(0));
}

// One workload gets many clients on its fewest keys, and the others stay only if each seed has
// them. All clients end earlier, so that the seed costs about as much as another one. A workload
// for which the scenario allows only one client may depend on that.
void concentrate_load(std::vector<WorkloadSpec>& workloads, KeyedRandom& random) {
  std::vector<WorkloadSpec*> shared;
  for (WorkloadSpec& workload : workloads) {
    if (workload.clients.high > 1 && workload.on_ppm > 0 &&
        workload.value_bytes.high <= kCrowdValueBytesMax)
      shared.push_back(&workload);
  }
  if (shared.empty()) return;
  WorkloadSpec& crowd = *shared[random.below(Key("swarm.crowded_workload"), shared.size())];
  for (WorkloadSpec& workload : workloads) {
    if (std::cmp_less(workload.on_ppm, kMillion)) workload.on_ppm = 0;
    workload.clients = workload.clients.low;
    if (workload.operations.low >= kManyOperations)
      workload.operations = workload.operations.low * (&workload == &crowd ? 4 : 3) / 6;
  }
  crowd.on_ppm = kMillion;
  crowd.clients = std::max(crowd.clients.low, std::min(3 * crowd.clients.low, kCrowdMax));
  crowd.keys = crowd.keys.low;
}

// Leaves a few of the kinds. Damage that must occur stays.
void concentrate_faults(std::vector<FaultKind>& kinds, const Swarm& swarm, KeyedRandom& random) {
  std::uint64_t wanted = random.between(Key("swarm.few_kinds"), 1, kFewKindsMax);
  std::uint64_t left = kinds.size();
  std::erase_if(kinds, [&](FaultKind kind) {
    const bool is_kept = random.below(Key("swarm.kept", name_of(kind)), left--) < wanted;
    wanted -= is_kept ? 1 : 0;
    return !is_kept && !(swarm.damage_once && damages(kind));
  });
}

// Which kinds are on in this seed: whole families at a time, then one by one.
std::vector<FaultKind> kinds_on(const std::vector<FaultKind>& allowed, const Swarm& swarm,
                                KeyedRandom& random) {
  const auto on_ppm = static_cast<std::uint64_t>(swarm.on_ppm);
  std::set<FaultFamily> on_families;
  for (const FaultFamily family :
       {FaultFamily::kNetwork, FaultFamily::kProcess, FaultFamily::kClock, FaultFamily::kDisk,
        FaultFamily::kMembership, FaultFamily::kClient}) {
    const std::uint64_t family_ppm = on_ppm + (kMillion - on_ppm) / 2;
    if (random.chance(Key("swarm.family", name_of(family)), family_ppm)) on_families.insert(family);
  }
  // A scenario that names mistakes of an operator is about them.
  on_families.insert(FaultFamily::kOperator);
  std::vector<FaultKind> on;
  for (const FaultKind kind : allowed) {
    const bool drawn = random.chance(Key("swarm.kind", name_of(kind)), on_ppm);
    const bool by_chance = drawn && on_families.count(family_of(kind)) != 0;
    if (by_chance || (swarm.damage_once && damages(kind))) on.push_back(kind);
  }
  if (on.empty() && !allowed.empty()) {
    on.push_back(allowed[random.below(Key("swarm.kind_at_least"), allowed.size())]);
  }
  return on;
}

std::vector<WeightedKind> weighted(const std::vector<FaultKind>& kinds, KeyedRandom& random) {
  std::vector<WeightedKind> result;
  for (const FaultKind kind : kinds) {
    const std::uint64_t pick =
        random.below(Key("swarm.weight", name_of(kind)), std::size(kWeights));
    result.push_back({kind, kWeights[pick]});
  }
  return result;
}

// Nothing then explains a failed request, not even the network's usual losses and delays.
void remove_faults(Scenario& drawn) {
  drawn.faults.clear();
  drawn.network.loss_ppm = drawn.network.slow_ppm = 0;
  for (WorkloadSpec& workload : drawn.workloads) workload.stall_ppm = 0;
}

// Short faults that overlap leave no quorum healthy for long, so nothing demands service from one.
void leave_one_long_fault(Scenario& drawn, KeyedRandom& random) {
  using enum FaultKind;
  const auto takes_node_away = [](const Fault& one) {
    return !one.trigger && !one.stays &&
           std::ranges::contains(std::array{kKill, kPowerLoss, kPause, kPartition}, one.kind);
  };
  const auto found = std::ranges::find_if(drawn.faults, takes_node_away);
  if (found == drawn.faults.end() || drawn.cluster.nodes.low < 3) return;
  Fault fault = *found;
  const auto end_us = static_cast<std::uint64_t>(faults_end(drawn).ns / 1'000);
  fault.at = microseconds(random.between(Key("swarm.long_fault_at"), end_us / 20, end_us / 3));
  fault.duration = microseconds(end_us - 1) - fault.at;
  fault.nodes.resize(1);
  drawn.faults = {fault};
}

// A scenario demands an effect of its own faults, and of all kinds if each seed must have them.
std::vector<FaultKind> kinds_by_chance(const Scenario& drawn, const std::vector<Fault>& own) {
  std::set<FaultKind> kinds(drawn.drawn_kinds.begin(), drawn.drawn_kinds.end());
  const bool may_lack_kinds = std::cmp_less(drawn.swarm->on_ppm, kMillion);
  for (const Fault& fault : drawn.faults) {
    const bool is_extra = fault.kind == FaultKind::kLostAnswer ||
                          fault.kind == FaultKind::kDiskCallError ||
                          (fault.kind == FaultKind::kDiskFull && fault.amount == 2);
    if ((may_lack_kinds || is_extra) && std::ranges::count(own, fault.kind, &Fault::kind) == 0)
      kinds.insert(fault.kind);
  }
  return {kinds.begin(), kinds.end()};
}

}  // namespace

std::vector<FaultKind> allowed_kinds(const Scenario& scenario) {
  PLUMB_ASSERT(scenario.swarm.has_value());
  std::vector<FaultKind> allowed = scenario.swarm->kinds;
  if (allowed.empty()) allowed = scenario.swarm->default_kinds;
  if (allowed.empty()) {
    for (const FaultShape& shape : fault_shapes()) {
      const bool membership =
          shape.family == FaultFamily::kMembership && scenario.cluster.spares.high == 0;
      if (is_drawn_unnamed(shape.kind) && !membership) allowed.push_back(shape.kind);
    }
  }
  const std::int64_t nodes = scenario.cluster.nodes.high;
  const std::int64_t spares = scenario.cluster.spares.high;
  // A cluster of two or less cannot spare a node. But a paced server may stay down after damage.
  const bool is_paced = scenario.on_hosts().pacing.has_value();
  std::erase_if(allowed, [&](FaultKind kind) {
    const std::int64_t needed =
        may_cost_the_node(kind) && !is_paced ? 3 : shape_of(kind).nodes_min();
    return nodes < needed || spares < shape_of(kind).spares_min();
  });
  return allowed;
}

Scenario draw(const Scenario& suite_scenario, KeyedRandom& random) {
  Scenario drawn = suite_scenario;
  if (has_variety(drawn, "crowd", random)) concentrate_load(drawn.workloads, random);
  fix_ranges(drawn, random);
  choose_workloads(drawn.workloads, random);
  if (!drawn.swarm) return drawn;
  drawn.reload = drawn.reload || random.chance(Key("swarm.reload"), kMillion / 2);
  if (drawn.strict && !drawn.reload && random.chance(Key("swarm.restore"), kMillion / 4))
    drawn.restore = true;
  std::vector<FaultKind> timed = allowed_kinds(drawn);
  std::erase_if(timed, [](FaultKind kind) { return family_of(kind) == FaultFamily::kMoment; });
  std::vector<FaultKind> on = kinds_on(timed, *drawn.swarm, random);
  const bool may_concentrate = std::cmp_less(drawn.swarm->on_ppm, kMillion);
  if (may_concentrate && has_variety(drawn, "few_kinds", random)) {
    concentrate_faults(on, *drawn.swarm, random);
    drawn.swarm->count = suite_scenario.swarm->count.high;
  }
  std::vector<Fault> faults =
      draw_faults(drawn, weighted(on, random), drawn.swarm->count.low, random);
  faults.insert(faults.end(), drawn.faults.begin(), drawn.faults.end());
  std::sort(faults.begin(), faults.end(), by_time);
  drawn.faults = without_vain_faults(drawn, faults, random);
  for (Fault& fault : draw_moments(drawn, allowed_kinds(drawn), random)) {
    drawn.faults.push_back(std::move(fault));
  }
  std::sort(drawn.faults.begin(), drawn.faults.end(), by_time);
  if (may_concentrate && suite_scenario.faults.empty() &&
      has_variety(drawn, "long_fault", random) && random.chance(Key("swarm.long"), kMillion / 2))
    leave_one_long_fault(drawn, random);
  if (drawn.strict && suite_scenario.faults.empty() &&
      random.chance(Key("swarm.no_fault"), kMillion / 8))
    remove_faults(drawn);
  drawn.drawn_kinds = kinds_by_chance(drawn, suite_scenario.faults);
  drawn.swarm.reset();
  drawn.probes.clear();
  return drawn;
}

}  // namespace plumbline::scenarios
