#include "scenarios/stores/etcd/compared_cluster.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "nodes/etcd/node.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/storage/states.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/etcd/workloads/snapshots_workload.h"
#include "scenarios/stores/etcd/workloads/workloads.h"
#include "scenarios/stores/raft/replica_of.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {
namespace {

constexpr NodeId kForgedNode{1};
constexpr LeaseId kForgedLease{-1};
const trace::Probe kForged{"mvcc.state_forged", trace::Probe::Need::kOptional};

// Adds a lease that no command has granted. It does not expire within a run.
void forge_lease(World& world) {
  world.workers.run(Yield::never(), [&] {
    const auto engine = storage::Engine::open(Yield::never(), world, etcd::Node::kDirectory,
                                              {.group_of = mvcc::group_in});
    PLUMB_ASSERT(engine, "the option `forgery` needs disks without corruption");
    etcd::EngineBackend records(**engine);
    (void)mvcc::Store(records).grant(kForgedLease, 1'000'000);
    PLUMB_ASSERT((*engine)->commit(Yield::never()) && (*engine)->flush(Yield::never()));
  });
  world.trace.reached(kForged);
}

// Only a start knows from the log whether such a state counts.
bool has_loaded_state(const sim::DiskState& disk) {
  return std::ranges::any_of(disk.names(), [](const auto& one) {
    return one.first.ends_with(std::string("/") + storage::kLoaded);
  });
}

std::uint64_t snapshots_installed(const sim::Simulation& simulation) {
  for (const trace::Probe* const probe : trace::Probe::all()) {
    if (std::strcmp(probe->name(), "raft.snapshot_installed") == 0)
      return simulation.trace().probe_counts().at(probe->index());
  }
  return 0;
}

}  // namespace

etcd::MaintenanceOptions maintenance_of(const Scenario& scenario) {
  const std::int64_t level = scenario.option("maintenance");
  return {.compares_at_start = level >= 1, .compare_every = seconds(level >= 2 ? 2 : 0)};
}

std::unique_ptr<Node> ComparedCluster::make_node(World& world) {
  // As any fault, it spares the restarts of the final checks.
  const bool is_due = now() >= TrueTime() + milliseconds(scenario().duration_ms / 2) &&
                      now() <= TrueTime() + faults_end(scenario());
  const bool may_forge = scenario().option("forgery") != 0 && scenario().option("engine") != 0;
  if (may_forge && is_due && world.self == kForgedNode && !is_forged_ &&
      !has_loaded_state(simulation().disk(kForgedNode))) {
    // The faults of the disk are for the node, and not for the forger.
    const sim::DiskFaults faults = simulation().disk_faults(kForgedNode);
    const bool is_limited = has_limited_disk(kForgedNode);
    if (is_limited) simulation().set_disk_capacity(kForgedNode, UINT64_MAX);
    simulation().set_disk_faults(kForgedNode, {});
    forge_lease(world);
    simulation().set_disk_faults(kForgedNode, faults);
    if (is_limited)
      simulation().set_disk_capacity(kForgedNode, simulation().disk(kForgedNode).reserved());
    is_forged_ = true;
    snapshots_ = snapshots_installed(simulation());
  }
  return RefereedCluster::make_node(world);
}

void ComparedCluster::after_event(NodeId node) {
  RefereedCluster::after_event(node);
  if (!node || node.value > nodes().size() || violation()) return;
  const replica::Replica* const member = replica_of(simulation(), node);
  if (member == nullptr) return;
  if (is_forged_) {
    const std::uint64_t before = std::exchange(snapshots_, snapshots_installed(simulation()));
    if (snapshots_ > before) replaced_.insert(node);
  }
  retention_.observe(*member->group(member->options().group), now());
  for (const auto& alarm :
       etcd::machine_of(*member->group(member->options().group)).alarms().all()) {
    if (alarm.type != etcdserverpb::CORRUPT || alarm.member >= kInventedMembersFrom) continue;
    is_found_ = true;
    if (is_forged_ && (alarm.member == 0 || alarm.member == kForgedNode.value)) continue;
    if (replaced_.size() > replaced_.count(kForgedNode)) continue;
    const std::string named = "the alarm CORRUPT names member " + std::to_string(alarm.member);
    false_alarm_ =
        Violation{.property = "corruption-alarm",
                  .sentence = named + ", but " +
                              (is_forged_ ? "only the state of n1" : "no state") + " was changed",
                  .at = now(),
                  .event = simulation().events()};
    return simulation().abort_run("violation of " + false_alarm_->property);
  }
}

void ComparedCluster::at_end() {
  RaftCluster::at_end();
  if (!violation()) restore_snapshots(*this);
}

std::optional<Violation> ComparedCluster::violation() const {
  return false_alarm_ ? false_alarm_ : RaftCluster::violation();
}

bool ComparedCluster::misses_forgery() const {
  return is_forged_ && !is_found_ && !replaced_.contains(kForgedNode);
}

bool ComparedCluster::has_recovered(const std::set<NodeId>& outside) const {
  return !misses_forgery() && !retention_.is_overdue(now()) && RaftCluster::has_recovered(outside);
}

std::vector<Stall> ComparedCluster::stalls(const std::set<NodeId>& outside) const {
  std::vector<Stall> found = RaftCluster::stalls(outside);
  if (retention_.is_overdue(now()))
    found.insert(found.begin(), {"no-compaction", {}, "the leader does not compact"});
  if (misses_forgery()) {
    found.insert(found.begin(), {"no-alarm", kForgedNode,
                                 "the state of n1 was changed, but no member has raised CORRUPT"});
  }
  return found;
}

}  // namespace plumbline::scenarios
