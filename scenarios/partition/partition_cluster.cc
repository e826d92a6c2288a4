#include "scenarios/partition/partition_cluster.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "nodes/replica/hosted_groups.h"
#include "nodes/world/address.h"
#include "scenarios/partition/workloads.h"
#include "scenarios/raft/replica_of.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint16_t kControlPort = 6001;
// Flushes, compactions and reads from tables occur in short runs too.
constexpr storage::EngineOptions kSmallEngine{
    .flush_bytes = 32 << 10, .cache_bytes = 64 << 10, .table_bytes = 32 << 10};
constexpr std::uint64_t kCacheBytes = 128 << 10;
constexpr Duration kPatience = milliseconds(400);

std::unique_ptr<state_store::StateStore> make_store(World& world, std::int64_t kind) {
  if (kind == 0) return state_store::make_memory_store(world);
  auto engine = state_store::make_engine_store(world, kSmallEngine);
  if (kind == 1) return engine;
  return state_store::make_cached_store(world, std::move(engine), kCacheBytes, kSmallEngine);
}

}  // namespace

PartitionCluster::PartitionCluster(const System& system, const Scenario& scenario,
                                   sim::Options options)
    : RaftCluster(system, scenario, std::move(options),
                  [this](World& world, replica::ReplicaOptions replica) {
                    return make(world, std::move(replica));
                  }) {}

std::unique_ptr<replica::Replica> PartitionCluster::make(World& world,
                                                         replica::ReplicaOptions replica) {
  replica.other_client_addresses = {{replica.client_address.host, kControlPort}};
  std::map<NodeId, replica::NodeAddresses> addresses;
  for (const Server& server : servers())
    addresses[server.node].for_clients = text_of(server.address);
  replica.nodes = [addresses] { return addresses; };
  partition::Options options;
  options.split_at = first_splits(scenario());
  options.policy = policy_of(scenario());
  options.stages = stages_of(scenario());
  options.replicas = static_cast<std::size_t>(scenario().option("replicas"));
  options.gateway = scenario().option("gateway") != 0;
  options.queue_max = static_cast<std::size_t>(scenario().option("queue"));
  options.data_rate = {.burst = scenario().option("data_rate"),
                       .per_second = scenario().option("data_rate")};
  options.patience = kPatience;
  options.make_store = [kind = scenario().option("store")](World& own) {
    return make_store(own, kind);
  };
  options.on_apply = [this](const auto&... what) { audit_.applied(what...); };
  return std::make_unique<partition::Node>(world, std::move(replica), std::move(options));
}

const partition::Node* PartitionCluster::node_on(NodeId node) const {
  return static_cast<const partition::Node*>(replica_of(simulation(), node));
}

void PartitionCluster::after_event(NodeId node) {
  RaftCluster::after_event(node);
  if (!node || node.value > nodes().size()) return;
  if (const partition::Node* const own = node_on(node);
      own != nullptr && own->applied() > registry_checked_) {
    registry_checked_ = own->applied();
    audit_.check_registry(own->registry());
  }
  take_violation();
}

void PartitionCluster::at_end() {
  RaftCluster::at_end();
  for (const NodeId node : nodes()) audit_.check_exports(*simulation().current_image(node));
  take_violation();
}

void PartitionCluster::take_violation() {
  if (!audit_.violation() || violation()) return;
  found_ = audit_.violation();
  found_->at = now();
  found_->event = simulation().events();
  simulation().abort_run("violation of " + found_->property);
}

std::optional<Violation> PartitionCluster::violation() const {
  return found_ ? found_ : RaftCluster::violation();
}

bool PartitionCluster::has_recovered(const std::set<NodeId>& outside) const {
  return unfinished(outside).empty() && RaftCluster::has_recovered(outside);
}

std::string PartitionCluster::not_recovered(const std::set<NodeId>& outside) const {
  return unfinished(outside) + RaftCluster::not_recovered(outside);
}

std::string PartitionCluster::unfinished(const std::set<NodeId>& outside) const {
  for (const NodeId node : nodes()) {
    const partition::Node* const own = node_on(node);
    if (own == nullptr || outside.contains(node)) continue;
    const auto has = [&](const std::string& what, std::uint32_t group) {
      return "; " + name_of(node) + " has " + what + " group " + std::to_string(group);
    };
    if (const auto& jobs = own->registry().state().jobs(); !jobs.empty()) {
      const mkv::Job& job = jobs[0];
      return has("an unfinished " + mkv::Step::Kind_Name(job.step().kind()) + " of",
                 job.step().shape().group());
    }
    for (const auto& [start, one] : own->registry().placements()) {
      if (own->parts().own_of(one.replicas()) == nullptr) continue;
      const std::uint32_t group = one.shape().group();
      const auto part = own->parts().find(GroupId(group));
      if (part == nullptr) return has("no replica of", group);
      if (part->shape().SerializeAsString() != one.shape().SerializeAsString())
        return has("another range or version than the registry in", group);
      const mkv::Ledger& ledger = part->state().ledger();
      if (!ledger.prepared().empty() || !ledger.committed().empty())
        return has("an open transaction in", group);
    }
    for (const GroupId group : own->hosted()->running()) {
      if (own->registry().find_replica(group, own->group(group)->options().self) == nullptr)
        return has("a removed replica of", group.value);
    }
  }
  return {};
}

}  // namespace plumbline::scenarios
