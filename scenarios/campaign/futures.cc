#include "scenarios/campaign/futures.h"

#include <algorithm>
#include <numeric>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/swarm_faults.h"

namespace plumbline::scenarios {
namespace {

// The state at the beginning of a future is the interesting one, and may be over soon. This share
// of the new faults begins within two election timeouts.
constexpr std::uint64_t kSoonPpm = 300'000;

bool influences_from_start(const Fault& fault) {
  return fault.stays || may_cost_the_node(fault.kind) ||
         family_of(fault.kind) == FaultFamily::kMembership;
}

void draw_other_targets(Fault& fault, const Scenario& scenario, KeyedRandom& random) {
  const bool clients = shape_of(fault.kind).targets == Targets::kClients;
  const std::int64_t count = clients ? clients_of(scenario) : scenario.cluster.nodes.low;
  std::vector<std::uint32_t> names(static_cast<std::size_t>(count));
  std::iota(names.begin(), names.end(), 1);
  for (std::size_t left = names.size(); left > 1; --left) {
    std::swap(names[left - 1],
              names[random.below(Key("future.target").with(fault.id).with(left), left)]);
  }
  for (std::uint32_t& node : fault.nodes) {
    if (node <= names.size()) node = names[node - 1];
  }
}

// REQUIRES: the faults of the scenario end at least 2 us after `after`.
void draw_other_time(Fault& fault, const Scenario& scenario, Duration after, KeyedRandom& random) {
  const Duration end = faults_end(scenario);
  const Duration first = after + microseconds(1);
  Duration last = end - microseconds(1);
  if (random.chance(Key("future.soon").with(fault.id), kSoonPpm)) {
    last = std::min(last, first + milliseconds(2 * scenario.cluster.election_timeout_ms.low));
  }
  fault.at = microseconds(random.between(Key("future.at").with(fault.id), first, last).ns / 1'000);
  fault.duration = std::min(fault.duration, end - fault.at);
  const std::int64_t restarts = scenario.cluster.nodes.low - 1;
  if (shape_of(fault.kind).targets == Targets::kAll && restarts > 0) {
    fault.amount = std::min(fault.amount, fault.duration.ns / milliseconds(restarts).ns);
  }
}

}  // namespace

std::string fault_key(const Fault& fault) { return Key("fault.enabled").with(fault.id).text(); }

std::vector<Fault> enabled_faults(const RunFile& run) {
  std::vector<Fault> faults = run.scenario.faults;
  std::erase_if(faults, [&](const Fault& fault) {
    const std::string key = fault_key(fault);
    return std::any_of(run.overrides.begin(), run.overrides.end(),
                       [&](const Override& item) { return item.key == key && item.value == 0; });
  });
  return faults;
}

void erase_faults(RunFile& run, const std::function<bool(const Fault&)>& unwanted) {
  std::set<std::string> keys;
  for (const Fault& fault : run.scenario.faults) {
    if (unwanted(fault)) keys.insert(fault_key(fault));
  }
  std::erase_if(run.scenario.faults,
                [&](const Fault& fault) { return keys.contains(fault_key(fault)); });
  std::erase_if(run.overrides, [&](const Override& item) { return keys.contains(item.key); });
}

RunFile run_before(const RunFile& run, Duration at) {
  RunFile before{.scenario = run.scenario,
                 .seed = run.seed,
                 .overrides = run.overrides,
                 .plant = run.plant,
                 .futures = run.futures,
                 .identity = run.identity};
  std::erase_if(before.futures, [at](const Future& future) { return future.at >= at; });
  return before;
}

RunFile with_planned_faults(const RunFile& run, const Future& future) {
  RunFile next = run_before(run, future.at);
  next.futures.push_back(future);
  return next;
}

RunFile with_new_faults(const RunFile& run, const Future& future,
                        const std::set<std::uint32_t>& fixed) {
  const auto is_free = [&](const Fault& fault) {
    return !influences_from_start(fault) && !fixed.contains(fault.id);
  };
  const auto is_replaced = [&](const Fault& fault) {
    return is_free(fault) && fault.at > future.at;
  };
  RunFile planned = with_planned_faults(run, future);
  std::vector<Fault> models = enabled_faults(run);
  std::erase_if(models, [&](const Fault& fault) { return !is_free(fault); });
  // The trace has the number of faults at the beginning of the final phase.
  if (models.empty() || future.at + microseconds(2) > final_phase_of(run.scenario)) return planned;

  RunFile next = planned;
  erase_faults(next, is_replaced);
  std::uint32_t first_id = 1;
  for (const Fault& fault : run.scenario.faults) first_id = std::max(first_id, fault.id + 1);
  const auto count = static_cast<std::uint32_t>(
      std::max<std::ptrdiff_t>(1, std::count_if(models.begin(), models.end(), is_replaced)));
  KeyedRandom random(future.seed);
  std::vector<Fault> all = enabled_faults(next);
  for (std::uint32_t id = first_id; id < first_id + count; ++id) {
    Fault fault = models[random.below(Key("future.model").with(id), models.size())];
    fault.id = id;
    draw_other_time(fault, run.scenario, future.at, random);
    draw_other_targets(fault, run.scenario, random);
    all.push_back(std::move(fault));
  }
  all = without_vain_faults(next.scenario, all, random);
  std::erase_if(all, [&](const Fault& fault) { return fault.id < first_id; });
  next.scenario.faults.insert(next.scenario.faults.end(), all.begin(), all.end());
  return all.empty() || !problem_of(next.scenario).empty() ? planned : next;
}

std::vector<JobEnd> fork_futures(SimRun& holder, const std::vector<RunFile>& futures,
                                 ForkPool::Options limits,
                                 const std::function<std::string(SimRun&, std::size_t)>& finish) {
  PLUMB_ASSERT(!holder.cluster().scenario().subject().has_processes, "forks would share them");
  std::vector<ForkPool::Job> jobs;
  for (std::size_t i = 0; i < futures.size(); ++i) {
    jobs.emplace_back([&, i] {
      holder.branch(futures[i].futures.back(), futures[i].scenario.faults);
      return finish(holder, i);
    });
  }
  return ForkPool(limits).run_all(jobs);
}

}  // namespace plumbline::scenarios
