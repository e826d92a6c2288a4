#include "scenarios/explain/simpler_runs.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "scenarios/campaign/futures.h"
#include "scenarios/explain/course_cuts.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/service_faults.h"
#include "scenarios/workload/generated_client.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kNodesMin = 3;
constexpr std::int64_t kEndStepMs = 500;
// From the roundest down.
constexpr Duration kRoundTimes[] = {seconds(1), milliseconds(100), milliseconds(10),
                                    milliseconds(1)};

// Collects the changes of one run that have an effect and are valid.
class Variants {
 public:
  explicit Variants(const RunFile& run) : run_(run) {}

  void add(const std::function<void(RunFile&)>& change) {
    RunFile other = run_;
    change(other);
    const bool same = other.scenario == run_.scenario && other.futures == run_.futures;
    if (!same && problem_of(other.scenario).empty()) found_.push_back(std::move(other));
  }
  std::vector<RunFile> finish() && { return std::move(found_); }

 private:
  const RunFile& run_;
  std::vector<RunFile> found_;
};

void add_shorter(Variants& variants, const RunFile& run, Duration failed_at) {
  Duration last_fault;
  for (const Fault& fault : enabled_faults(run)) {
    last_fault = std::max(last_fault, fault.stays ? fault.at : fault.at + fault.duration);
  }
  std::set<Duration> ends = {last_fault, faults_end(run.scenario) / 2};
  if (failed_at.ns > 0) ends.insert(failed_at);
  for (const Duration end : ends) variants.add([&](RunFile& next) { end_faults_at(next, end); });
}

// Leaves the run as it is if a majority of the remaining nodes might be lost: that would be another
// failure, and one that the store need not survive.
void keep_nodes(RunFile& run, std::int64_t nodes) {
  if (nodes < kNodesMin || run.scenario.cluster.spares.low > 0 || has_services(run.scenario))
    return;
  RunFile next = run;
  next.scenario.cluster.nodes = nodes;
  std::set<std::uint32_t> emptied;
  std::set<std::uint32_t> lost;
  for (Fault& fault : next.scenario.faults) {
    if (shape_of(fault.kind).targets == Targets::kClients || fault.nodes.empty()) continue;
    std::erase_if(fault.nodes, [nodes](std::uint32_t node) { return node > nodes; });
    if (fault.nodes.empty()) emptied.insert(fault.id);
    if (may_cost_the_node(fault.kind) || fault.stays) {
      lost.insert(fault.nodes.begin(), fault.nodes.end());
    }
  }
  erase_faults(next, [&](const Fault& fault) { return emptied.contains(fault.id); });
  if (2 * static_cast<std::int64_t>(lost.size()) < nodes) run = std::move(next);
}

void add_smaller_cluster(Variants& variants, const RunFile& run) {
  std::set<std::uint32_t> enabled;
  for (const Fault& fault : enabled_faults(run)) enabled.insert(fault.id);
  variants.add([&](RunFile& next) {
    erase_faults(next, [&](const Fault& fault) { return !enabled.contains(fault.id); });
  });
  variants.add([](RunFile& next) { next.scenario.cluster.spares = 0; });
  const std::int64_t nodes = run.scenario.cluster.nodes.low;
  variants.add([&](RunFile& next) { keep_nodes(next, nodes - 2); });
  variants.add([&](RunFile& next) { keep_nodes(next, nodes - 1); });
}

void add_plainer_messages(Variants& variants, const RunFile& run) {
  variants.add([](RunFile& next) { next.scenario.network.slow_ppm = 0; });
  variants.add([](RunFile& next) { next.scenario.network.loss_ppm = 0; });
  variants.add([](RunFile& next) { next.scenario.network.duplicate_ppm = 0; });
  variants.add([](RunFile& next) {
    Range& latency = next.scenario.network.latency_us;
    latency = (latency.low + latency.high) / 2;
  });
  for (std::size_t i = 0; i < run.scenario.workloads.size(); ++i) {
    variants.add([&](RunFile& next) { next.scenario.workloads[i].uneven_sizes = false; });
    const Range bytes = run.scenario.workloads[i].value_bytes;
    for (const Range smaller : {Range(0), Range(bytes.low / 2, bytes.high / 2)}) {
      variants.add([&](RunFile& next) { next.scenario.workloads[i].value_bytes = smaller; });
    }
  }
}

// Each fault, and each listed operation, begins at most `gap` after the end of those before it.
void close_gaps(RunFile& run, Duration gap) {
  const std::vector<Fault> enabled = enabled_faults(run);
  erase_faults(run, [&](const Fault& fault) { return std::ranges::count(enabled, fault) == 0; });
  std::ranges::stable_sort(run.scenario.faults, {}, &Fault::at);
  // By their times. Each is moved to the given time, and returns its end.
  std::multimap<Duration, std::function<Duration(Duration)>> movers;
  for (Fault& fault : run.scenario.faults) {
    movers.emplace(fault.at, [&fault](Duration at) {
      fault.at = microseconds(at.ns / 1'000);
      return fault.stays ? at : at + fault.duration;
    });
  }
  for (const ListedOperation& op :
       listed_operations(run).value_or(std::vector<ListedOperation>())) {
    std::uint64_t& ns = run.overrides[op.override_index].value;
    if (std::cmp_greater(ns, milliseconds(run.scenario.duration_ms).ns)) continue;
    movers.emplace(nanoseconds(static_cast<std::int64_t>(ns)), [&ns](Duration at) {
      ns = static_cast<std::uint64_t>(at.ns);
      return at;
    });
  }
  Duration end;
  Duration saved;
  for (const auto& [at, move] : movers) {
    saved = std::max(saved, at - end - gap);
    end = std::max(end, move(at - saved));
  }
  end_faults_at(run, end);
}

// Only the last clients can go, because the number of a client decides what it does.
void drop_idle_clients(RunFile& run) {
  const auto listed = listed_operations(run);
  if (!listed || run.scenario.workloads.empty()) return;
  std::int64_t idle = clients_of(run.scenario);
  for (const ListedOperation& op : *listed)
    idle = std::min(idle, clients_of(run.scenario) - static_cast<std::int64_t>(op.client));
  Range& clients = run.scenario.workloads.back().clients;
  idle = std::max<std::int64_t>(0, std::min(idle, clients.low - 1));
  clients = clients.low - idle;
  const auto readers = run.scenario.options.find(kReadersOption);
  if (readers != run.scenario.options.end())
    readers->second = std::max<std::int64_t>(0, readers->second.low - idle);
}

void halve_clients(Scenario& scenario, std::size_t workload) {
  Range& clients = scenario.workloads[workload].clients;
  clients = (clients.low + 1) / 2;
  const auto readers = scenario.options.find(kReadersOption);
  if (readers != scenario.options.end()) readers->second = readers->second.low / 2;
}

// Each second and each client of a server costs much, even without operations.
void add_cheaper(Variants& variants, const RunFile& run) {
  variants.add(drop_idle_clients);
  for (const Duration gap : {milliseconds(200), seconds(2)})
    variants.add([&](RunFile& next) { close_gaps(next, gap); });
  variants.add([](RunFile& next) {
    for (Fault& fault : next.scenario.faults) fault.await_failover_ms.reset();
  });
  for (std::size_t i = 0; i < run.scenario.workloads.size(); ++i) {
    const WorkloadSpec& workload = run.scenario.workloads[i];
    variants.add([&](RunFile& next) { std::erase(next.scenario.workloads, workload); });
    variants.add([&](RunFile& next) { halve_clients(next.scenario, i); });
  }
}

Duration round_down(Duration time, Duration unit) { return unit * (time.ns / unit.ns); }

// A time only ever goes down, and to a rounder one.
void add_simpler_fault(Variants& variants, const Fault& fault, std::size_t index) {
  const auto change = [&](Duration at, Duration duration) {
    if (at.ns == 0 || (duration.ns == 0 && fault.duration.ns != 0)) return;
    variants.add([&](RunFile& next) {
      next.scenario.faults[index].at = at;
      next.scenario.faults[index].duration = duration;
    });
  };
  if (!fault.stays) change(fault.at, round_down(fault.duration / 2, milliseconds(1)));
  for (const Duration unit : kRoundTimes) {
    const Duration at = round_down(fault.at, unit);
    change(at, fault.stays ? fault.duration + fault.at - at : fault.duration);
    if (!fault.stays) change(fault.at, round_down(fault.duration, unit));
  }
}

}  // namespace

// The quiet time keeps its length: in a shorter one, any run might fail to recover.
void end_faults_at(RunFile& run, Duration wanted) {
  Scenario& scenario = run.scenario;
  const Duration end = milliseconds((wanted.ns / milliseconds(kEndStepMs).ns + 1) * kEndStepMs);
  if (end >= faults_end(scenario)) return;
  scenario.duration_ms -= (faults_end(scenario) - end).ns / milliseconds(1).ns;
  const Duration whole = milliseconds(scenario.duration_ms);
  erase_faults(run, [&](const Fault& fault) { return fault.at >= end; });
  for (Fault& fault : scenario.faults) {
    fault.duration = std::min(fault.duration, (fault.stays ? whole : end) - fault.at);
  }
  std::erase_if(run.futures, [&](const Future& future) { return future.at > whole; });
}

std::vector<RunFile> simpler_runs(const RunFile& run, Duration failed_at) {
  Variants variants(run);
  if (run.scenario.subject().has_hosts) add_cheaper(variants, run);
  add_shorter(variants, run, failed_at);
  add_smaller_cluster(variants, run);
  add_plainer_messages(variants, run);
  for (const Future& future : run.futures) {
    variants.add([&](RunFile& next) { std::erase(next.futures, future); });
  }
  const std::vector<Fault> enabled = enabled_faults(run);
  for (std::size_t i = 0; i < run.scenario.faults.size(); ++i) {
    const Fault& fault = run.scenario.faults[i];
    if (std::count(enabled.begin(), enabled.end(), fault) != 0)
      add_simpler_fault(variants, fault, i);
  }
  return std::move(variants).finish();
}

}  // namespace plumbline::scenarios
