#include "scenarios/partition/partition_cluster.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "nodes/raft/membership.h"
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

// Follows the advice of a refused removal.
class Drainer : public Node {
 public:
  Drainer(World& world, const std::vector<Server>& servers, NodeId& wanted) {
    partition::Client::Options options;
    for (const Server& server : servers) options.servers.push_back(server.address);
    options.attempt = kPatience;
    world.tasks.spawn("drain", [&world, &wanted, options](Yield& yield) {
      partition::Client store(world, options);
      for (;; world.tasks.sleep_until(yield, world.clock.now() + kPatience)) {
        if (!wanted) continue;
        mkv::DrainRequest request;
        request.set_node(std::exchange(wanted, {}).value);
        store.control(yield, "Drain", request.SerializeAsString(), world.clock.now() + seconds(2));
      }
    });
  }
};

}  // namespace

PartitionCluster::PartitionCluster(const System& system, const Scenario& scenario,
                                   sim::Options options)
    : RaftCluster(system, scenario, std::move(options),
                  [this](World& world, replica::ReplicaOptions replica) {
                    return make(world, std::move(replica));
                  }) {
  const auto removes = [](const Fault& fault) {
    return fault.kind == FaultKind::kRemoveMember || fault.kind == FaultKind::kReplaceMember ||
           fault.kind == FaultKind::kAddMember || fault.kind == FaultKind::kPromoteMember;
  };
  if (std::none_of(scenario.faults.begin(), scenario.faults.end(), removes)) return;
  simulation().add_node(NodeId(kOperator - 1), "drainer", [this](World& world) {
    return std::make_unique<Drainer>(world, servers(), to_drain_);
  });
}

Members PartitionCluster::members() const {
  Members all = RaftCluster::members();
  all.changing |= !can_lose_a_disk();
  return all;
}

// With three voters left, no partition is drained down to a single copy.
void PartitionCluster::ask(const MemberWish& wish, WishDone done) {
  const bool removes = wish.kind == MemberWish::Kind::kRemove;
  if (removes || wish.replaces.value_or(wish.node) != wish.node) {
    if (RaftCluster::members().voters.size() <= 3) return done(WishFate::kRefused);
    to_drain_ = wish.replaces.value_or(wish.node);
  }
  RaftCluster::ask(wish, std::move(done));
}

bool PartitionCluster::can_afford(FaultKind kind, NodeId node) const {
  // The only node can afford just a missing file, which it gets back.
  return RaftCluster::can_afford(kind, node) && (nodes().size() == 1 || can_lose_a_disk());
}

sim::DiskState PartitionCluster::sibling_disk(NodeId node, std::uint64_t seed) {
  makes_sibling_ = true;
  sim::DiskState disk = RaftCluster::sibling_disk(node, seed);
  makes_sibling_ = false;
  return disk;
}

// False also while its node is down.
bool PartitionCluster::has_its_disk(const mkv::Replica& replica) const {
  const NodeId node(replica.node());
  const partition::Node* const own = node_on(node);
  return own != nullptr && own->core()->self().value == replica.member() && !is_forgetful(node) &&
         !disk_was_wiped(node);
}

// Each group has all its replicas, and at least two. It may be in the middle of any step.
bool PartitionCluster::can_lose_a_disk() const {
  const std::optional<NodeId> leading = leader();
  if (!leading || node_on(*leading)->applied() < registry_checked_) return false;
  const placement::Registry& registry = node_on(*leading)->registry();
  const auto exists = [this](const mkv::Replica& one) { return has_its_disk(one); };
  for (const auto& [start, one] : registry.placements()) {
    if (one.replicas_size() < 2 ||
        !std::all_of(one.replicas().begin(), one.replicas().end(), exists))
      return false;
  }
  for (const mkv::Job& job : registry.state().jobs()) {
    if (job.step().has_add() && !exists(job.step().add())) return false;
  }
  return !registry.placements().empty();
}

void PartitionCluster::check_departures(const partition::Node& own) {
  if (own.applied() < own.core()->configuration_index()) return;
  for (const auto& [start, one] : own.registry().placements()) {
    for (const mkv::Replica& replica : one.replicas()) {
      if (raft::is_member(own.core()->configuration(), ReplicaId(replica.member())) ||
          !has_its_disk(replica))
        continue;
      audit_.fail("members leave without replicas",
                  name_of(NodeId(replica.node())) +
                      " is no member any more, but has a replica of group " +
                      std::to_string(one.shape().group()));
    }
  }
}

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
  if (scenario().option("token") != 0) options.token = kControlToken;
  options.make_store = [kind = scenario().option("store")](World& own) {
    return make_store(own, kind);
  };
  // The disk of a sibling is made by a store in another simulation.
  options.on_apply = [this, node = world.self](const auto&... what) {
    if (!makes_sibling_ && simulation().has_own_disk(node)) audit_.applied(what...);
  };
  return std::make_unique<partition::Node>(world, std::move(replica), std::move(options));
}

const partition::Node* PartitionCluster::node_on(NodeId node) const {
  if (replica_of(simulation(), node) == nullptr) return nullptr;
  return dynamic_cast<const partition::Node*>(simulation().node(node));
}

void PartitionCluster::after_event(NodeId node) {
  RaftCluster::after_event(node);
  if (!node || node.value > nodes().size()) return;
  if (const partition::Node* const own = node_on(node);
      own != nullptr && own->applied() > registry_checked_) {
    registry_checked_ = own->applied();
    audit_.check_registry(own->registry());
    check_departures(*own);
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
    if (own == nullptr || outside.contains(node) || !is_member(node)) continue;
    const auto has = [&](const std::string& what, std::uint32_t group) {
      return "; " + name_of(node) + " has " + what + " group " + std::to_string(group);
    };
    if (const auto& jobs = own->registry().state().jobs(); !jobs.empty()) {
      const mkv::Job& job = jobs[0];
      return has("an unfinished " + mkv::Step::Kind_Name(job.step().kind()) + " of",
                 job.step().shape().group());
    }
    for (const auto& [start, one] : own->registry().placements()) {
      const std::uint32_t group = one.shape().group();
      for (const mkv::Replica& replica : one.replicas()) {
        if (!raft::is_member(own->core()->configuration(), ReplicaId(replica.member())))
          return "; the replica of group " + std::to_string(group) + " on " +
                 name_of(NodeId(replica.node())) + " is not rebuilt";
      }
      if (own->parts().own_of(one.replicas()) == nullptr) continue;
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
