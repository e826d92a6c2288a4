#include "scenarios/stores/partition/partition_cluster.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/world/address.h"
#include "scenarios/run/identity.h"
#include "scenarios/stores/partition/contract.h"
#include "scenarios/stores/partition/workloads.h"
#include "scenarios/stores/raft/replica_of.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint16_t kControlPort = 6001;
constexpr Duration kSlowStageMax = milliseconds(30);
constexpr Duration kPatience = milliseconds(400);
constexpr Duration kPlannerSampleEvery = milliseconds(50);

std::unique_ptr<state_store::StateStore> make_store(World& world, const Scenario& scenario) {
  const std::int64_t kind = scenario.option("store");
  if (kind == 0) return state_store::make_memory_store(world);
  auto engine =
      state_store::make_engine_store(world, with_engine_sizes(scenario, kSmallPartitionEngine));
  if (kind == 1) return engine;
  const auto cache_bytes = static_cast<std::uint64_t>(scenario.option("cache_kib")) << 10;
  return state_store::make_cached_store(world, std::move(engine), cache_bytes,
                                        kSmallPartitionEngine);
}

// Follows the advice of a refused removal.
class Drainer : public Node {
 public:
  Drainer(World& world, const std::vector<Server>& servers, const std::string& token,
          NodeId& wanted) {
    partition::Client::Options options;
    options.token = token;
    for (const Server& server : servers) options.servers.push_back(server.address);
    options.attempt = kPatience;
    world.tasks.spawn("drain", [&world, &wanted, options](Yield& yield) {
      partition::Client store(world, options);
      for (;; world.tasks.sleep_until(yield, world.clock.now() + kPatience)) {
        if (!wanted) continue;
        mkv::DrainRequest request;
        request.set_node(std::exchange(wanted, {}).value);
        request.set_accept_loss(true);
        store.control(yield, "Drain", request.SerializeAsString(), world.clock.now() + seconds(2));
      }
    });
  }
};

}  // namespace

partition::Options simulated_partition_options(const Scenario& scenario, NodeId node) {
  partition::Options options;
  options.split_at = first_splits(scenario);
  options.policy = policy_of(scenario);
  options.stages = stages_of(scenario);
  options.replicas = static_cast<std::size_t>(scenario.option("replicas"));
  options.gateway = scenario.option("gateway") != 0;
  options.queue_max = static_cast<std::size_t>(scenario.option("queue"));
  options.data_rate = {.burst = scenario.option("data_rate"),
                       .per_second = scenario.option("data_rate")};
  options.control_rate.per_second = scenario.option("control_rate");
  options.control_rate.burst = options.control_rate.per_second * 5 / 2;
  const std::int64_t patience_ms = scenario.option("patience_ms");
  options.patience =
      patience_ms != 0
          ? milliseconds(patience_ms)
          : partition::patience_for(milliseconds(scenario.cluster.election_timeout_ms.low));
  options.proxy_time = milliseconds(scenario.option("proxy_ms"));
  options.token = token_of(scenario);
  options.has_planner = scenario.option("planner") != 0;
  options.planner = planner_limits(scenario);
  options.zone = zone_name(scenario, node);
  return options;
}

PartitionCluster::PartitionCluster(const System& system, const Scenario& scenario,
                                   sim::Options options)
    : RaftCluster(system, scenario, std::move(options),
                  [this](World& world, replica::ReplicaOptions replica) {
                    return make(world, std::move(replica));
                  }),
      audit_(has_logs(scenario)) {
  recorder().reference() = &audit_;
  const auto removes = [](const Fault& fault) {
    return fault.kind == FaultKind::kRemoveMember || fault.kind == FaultKind::kReplaceMember ||
           fault.kind == FaultKind::kAddMember || fault.kind == FaultKind::kPromoteMember;
  };
  if (std::none_of(scenario.faults.begin(), scenario.faults.end(), removes)) return;
  simulation().add_node(NodeId(kOperator - 1), "drainer", [this](World& world) {
    return std::make_unique<Drainer>(world, servers(), token_of(this->scenario()), to_drain_);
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
  if (scenario().option("resets") != 0) return !registry.state().endings().empty();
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
  replica.nodes = [all = addresses()] { return all; };
  replica.entry_bytes_max = std::uint64_t{1} << scenario().option("entry_bits");
  partition::Options options = simulated_partition_options(scenario(), world.self);
  options.stage_kinds[kSlowStage] = [this, &world](std::string_view) {
    return Result<pipeline::Stage>(make_slow_stage(world));
  };
  options.make_store = [this](World& own) { return make_watched_store(own); };
  options.on_apply = [this, node = world.self](LogIndex index, const mkv::GroupState& state,
                                               const mkv::Command& command,
                                               const pipeline::Effects& effects) {
    // The disk of a sibling is made by a store in another simulation.
    if (makes_sibling_ || !simulation().has_own_disk(node)) return;
    audit_.applied(index, state, command, effects);
    if (effects.reshaped && command.kind() == mkv::Command::ABSORB) check_merge(command.step());
    if (state.shape().policy() != mkv::TWO_PHASE) return;
    LogIndex& last = awaiting_votes_[GroupId(state.shape().group())];
    last = std::max(last, index);
  };
  return std::make_unique<partition::Node>(world, std::move(replica), std::move(options));
}

std::unique_ptr<state_store::StateStore> PartitionCluster::make_watched_store(World& world) {
  auto store = make_store(world, scenario());
  const auto page_rows = static_cast<std::size_t>(scenario().option("page_rows"));
  if (page_rows == 0 || makes_sibling_ || !simulation().has_own_disk(world.self)) return store;
  std::shared_ptr<StoreMirror>& mirror = mirrors_[world.self];
  const auto report = [this, node = world.self](const char* property, const std::string& sentence) {
    audit_.fail(property, name_of(node) + " " + sentence);
  };
  if (mirror == nullptr)
    mirror = std::make_shared<StoreMirror>(StoreMirror{report, audit_.model()});
  return watch_store(std::move(store), mirror, page_rows);
}

// Each request gets a new stage, which suspends only for its first write.
pipeline::Stage PartitionCluster::make_slow_stage(World& world) {
  return [this, &world, is_first = true](Yield& yield, mkv::Operation& write) mutable {
    if (!std::exchange(is_first, false)) return Status();
    const std::uint64_t number = ++arrivals_;
    if (write.kind() != mkv::Operation::CALL)
      write.set_function(name_of(world.self) + " " + std::to_string(number));
    const Key key = Key("partition.slow_stage").with(number);
    world.tasks.sleep_until(yield, world.clock.now() + random().between(key, {}, kSlowStageMax));
    return Status();
  };
}

void PartitionCluster::check_resets(const placement::Registry& registry) {
  for (const mkv::Job& job : registry.state().jobs()) {
    if (job.kind() != mkv::Job::RESET || job.step().kind() != mkv::Step::PROMOTE) continue;
    for (const mkv::Replica& replica : job.step().replicas()) {
      if (!has_its_disk(replica)) continue;
      audit_.fail("only lost partitions are reset",
                  reference::group_name(job.step().shape()) + " is reset although " +
                      name_of(NodeId(replica.node())) + " runs with a replica");
    }
  }
}

void PartitionCluster::check_merge(const mkv::Step& step) {
  for (const mkv::Replica& replica : step.replicas()) {
    const auto mirror = mirrors_.find(NodeId(replica.node()));
    if (mirror == mirrors_.end() ||
        mirror->second->saved_versions[step.others(0).group()] >= step.number())
      continue;
    audit_.fail("merges wait for all replicas",
                reference::group_name(step.others(0)) + " is absorbed before " +
                    name_of(mirror->first) + " has saved it as frozen");
  }
}

void PartitionCluster::follow_in_sync_sets(const partition::Node& own) {
  std::erase_if(awaiting_votes_, [&](const auto& awaited) {
    if (!own.parts().leads(awaited.first)) return false;
    const raft::Raft& core = *own.group(awaited.first)->core();
    LogIndex reached = core.commit();
    for (const raft::Progress& peer : core.leading()->peers) {
      if (!peer.silent && peer.pace != raft::Progress::Pace::kSnapshot &&
          raft::is_voter(core.configuration(), peer.id))
        reached = std::min(reached, peer.match);
    }
    audit_.data()->note_in_sync(awaited.first.value, reached);
    return reached >= awaited.second;
  });
}

// The manual tells the operator to make sure that the other replica is stopped.
void PartitionCluster::follow_promotions(const placement::Registry& registry) {
  NodeId other;
  for (const mkv::Job& job : registry.state().jobs()) {
    if (job.kind() != mkv::Job::PROMOTE || other) continue;
    for (const mkv::Replica& replica : job.step().replicas()) {
      if (replica.node() != job.step().add().node()) other = NodeId(replica.node());
    }
  }
  if (other == stopped_) return;
  if (stopped_ && resumes_) at(now(), [this, node = stopped_] { start(node); });
  stopped_ = other;
  resumes_ = other && simulation().is_up(other);
  if (resumes_) at(now(), [this, other] { kill(other); });
}

void PartitionCluster::start(NodeId node) {
  if (node != stopped_) return RaftCluster::start(node);
  resumes_ = true;
}

// A majority of the nodes need not include the majority of each partition. All changes but a move
// may stop their partitions until each replica has answered.
bool PartitionCluster::must_serve(const std::set<NodeId>& healthy) const {
  if (!RaftCluster::must_serve(healthy) || node_on(*healthy.begin()) == nullptr) return false;
  const placement::Registry& registry = node_on(*healthy.begin())->registry();
  const auto is_served = [&](const auto& one) {
    return has_quorum(GroupId(one.second.shape().group()), healthy);
  };
  const auto is_move = [](const mkv::Job& job) { return job.kind() == mkv::Job::MOVE; };
  return std::ranges::all_of(registry.placements(), is_served) &&
         std::ranges::all_of(registry.state().jobs(), is_move);
}

// Such a write waits for each replica that keeps up.
bool PartitionCluster::may_hold_up_others(NodeId node) const {
  return policy_of(scenario()) == mkv::TWO_PHASE || RaftCluster::may_hold_up_others(node);
}

const partition::Node* PartitionCluster::node_on(NodeId node) const {
  if (replica_of(simulation(), node) == nullptr) return nullptr;
  return dynamic_cast<const partition::Node*>(simulation().node(node));
}

void PartitionCluster::after_event(NodeId node) {
  RaftCluster::after_event(node);
  const partition::Node* const own = node && node.value <= nodes().size() ? node_on(node) : nullptr;
  if (own == nullptr) return take_violation();
  if (const std::uint64_t digest = own->state().digest();
      std::exchange(registry_digests_[node], digest) != digest) {
    audit_.control().observe(own->registry());
  }
  if (own->applied() > registry_checked_) {
    registry_checked_ = own->applied();
    audit_.check_registry(own->registry());
    check_departures(*own);
    planner_.check_jobs(own->registry(), now());
    // A step of the planner changes the members of a group, or holds back its requests.
    if (std::ranges::any_of(own->registry().state().jobs(), is_of_planner))
      excuses().note_handling();
    check_resets(own->registry());
    follow_promotions(own->registry());
  }
  follow_in_sync_sets(*own);
  if (now() >= next_sample_ && own->registry().state().planner() != mkv::OFF) sample_for_planner();
  take_violation();
}

void PartitionCluster::at_end() {
  RaftCluster::at_end();
  for (const NodeId node : nodes()) {
    // No node repairs a snapshot. Its checksums show the damage when it is restored.
    if (disk_was_damaged(node)) {
      excuses().skip("the exports of a damaged node");
    } else {
      audit_.check_exports(*simulation().current_image(node));
    }
  }
  for (const auto& [node, mirror] : mirrors_) mirror->check();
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
  return !unplanned(outside) && !unfinished(outside) && RaftCluster::has_recovered(outside);
}

std::vector<Stall> PartitionCluster::stalls(const std::set<NodeId>& outside) const {
  std::vector<Stall> found = RaftCluster::stalls(outside);
  for (const std::optional<Stall>& own : {unplanned(outside), unfinished(outside)}) {
    if (own) found.insert(found.begin(), *own);
  }
  return found;
}

std::optional<Stall> PartitionCluster::unfinished(const std::set<NodeId>& outside) const {
  for (const NodeId node : nodes()) {
    const partition::Node* const own = node_on(node);
    if (own == nullptr || outside.contains(node) || !is_member(node)) continue;
    const auto has = [&](std::string kind, const std::string& what, std::uint32_t group) {
      return Stall{std::move(kind), node,
                   name_of(node) + " has " + what + " group " + std::to_string(group)};
    };
    if (const auto& jobs = own->registry().state().jobs(); !jobs.empty()) {
      const mkv::Job& job = jobs[0];
      const std::string& step = mkv::Step::Kind_Name(job.step().kind());
      return has("unfinished-step/" + step, "an unfinished " + step + " of",
                 job.step().shape().group());
    }
    for (const auto& [start, one] : own->registry().placements()) {
      const std::uint32_t group = one.shape().group();
      for (const mkv::Replica& replica : one.replicas()) {
        if (!raft::is_member(own->core()->configuration(), ReplicaId(replica.member())))
          return Stall{"not-rebuilt", NodeId(replica.node()),
                       "the replica of group " + std::to_string(group) + " on " +
                           name_of(NodeId(replica.node())) + " is not rebuilt"};
      }
      if (own->parts().own_of(one.replicas()) == nullptr) continue;
      const auto part = own->parts().find(GroupId(group));
      if (part == nullptr) return has("replica-missing", "no replica of", group);
      if (part->shape().SerializeAsString() != one.shape().SerializeAsString())
        return has("replica-differs", "another range or version than the registry in", group);
      const mkv::Ledger& ledger = part->state().ledger();
      if (!ledger.prepared().empty() || !ledger.committed().empty())
        return has("open-transaction", "an open transaction in", group);
    }
    for (const GroupId group : own->hosted()->running()) {
      if (own->registry().find_replica(group, own->group(group)->options().self) == nullptr)
        return has("replica-remains", "a removed replica of", group.value);
    }
  }
  return {};
}

void PartitionCluster::sample_for_planner() {
  next_sample_ = now() + kPlannerSampleEvery;
  PlannerAudit::Sample sample{now()};
  for (const NodeId node : nodes()) {
    const partition::Node* const own = node_on(node);
    if (!is_up(node)) sample.down.insert(node.value);
    if (own == nullptr || !is_member(node)) continue;
    sample.members[node.value] = own->options().self.value;
    for (const GroupId group : own->hosted()->running())
      sample.terms += own->group(group)->core()->term().value;
  }
  planner_.take(std::move(sample));
}

// A node whose fault stays while it runs may come and go, and then the planner need not rest.
std::optional<Stall> PartitionCluster::unplanned(const std::set<NodeId>& outside) const {
  const partition::Node* const own = leader() ? node_on(*leader()) : nullptr;
  if (own == nullptr || own->registry().state().planner() != mkv::ON ||
      own->group(placement::kRegistryGroup)->protocol() == raft::kFirstProtocol ||
      std::ranges::any_of(outside, [this](NodeId node) { return is_up(node); }))
    return {};
  const std::string clause = planner_.unfinished(own->registry());
  if (clause.empty()) return {};
  return Stall{"planner/" + gist_of(clause.substr(2)), *leader(), clause.substr(2)};
}

std::string PartitionCluster::operator_token() const { return token_of(scenario()); }

}  // namespace plumbline::scenarios
