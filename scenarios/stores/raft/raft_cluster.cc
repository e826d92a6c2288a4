#include "scenarios/stores/raft/raft_cluster.h"

#include <algorithm>

#include "nodes/fiber/fiber.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/raft/describe.h"
#include "nodes/replica/defaults.h"
#include "nodes/replica/replay.h"
#include "nodes/world/address.h"
#include "nodes/world/log.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/raft/operator_workload.h"
#include "scenarios/stores/raft/other_store.h"
#include "scenarios/stores/raft/replica_of.h"
#include "scenarios/stores/raft/signature.h"

namespace plumbline::scenarios {
namespace {

const trace::Probe kCostLimited{"run.planned_cost_limited", trace::Probe::Need::kOptional};

constexpr std::uint64_t kClusterIdentity = 0x706c756d62;  // every simulated cluster is the same one

// Two headers, the proof and two claims of a segment lie before its first batch
// (nodes/log/FORMAT.md).
constexpr std::uint64_t kFirstBatch = (3 + 2 * 8) * 512;
constexpr std::int64_t kBoundedLogSegmentsMin = 16;

bool asks_for_members(const Scenario& scenario) {
  return std::any_of(scenario.faults.begin(), scenario.faults.end(), [](const Fault& fault) {
    return family_of(fault.kind) == FaultFamily::kMembership;
  });
}

}  // namespace

replica::ReplicaOptions simulated_replica_options(const Scenario& scenario, NodeId node) {
  const ClusterSpec& cluster = scenario.cluster;
  replica::ReplicaOptions options = replica::store_defaults();
  for (std::uint32_t i = 1; i <= static_cast<std::uint32_t>(cluster.nodes.low); ++i) {
    options.members.push_back({ReplicaId(i), NodeId(i)});
  }
  options.client_address = {name_of(node), SimCluster::kClientPort};
  options.raft.election_timeout = milliseconds(cluster.election_timeout_ms.low);
  options.raft.silence_timeout = milliseconds(cluster.silence_timeout_ms.low);
  options.raft.election_spread_percent =
      static_cast<std::uint32_t>(cluster.election_spread_percent.low);
  options.raft.heartbeat_interval = milliseconds(cluster.heartbeat_ms.low);
  options.raft.entries_per_append_max =
      static_cast<std::uint32_t>(cluster.entries_per_append_max.low);
  options.raft.inflight_appends_max = static_cast<std::uint32_t>(cluster.inflight_appends_max.low);
  options.raft.pre_vote = cluster.pre_vote.low != 0;
  options.raft.lease_reads = cluster.lease_reads.low != 0;
  options.raft.clock_drift_max_ppm = static_cast<std::uint32_t>(cluster.clock_drift_max_ppm.low);
  options.raft.trailing_entries = static_cast<std::uint64_t>(cluster.trailing_entries.low);
  options.raft.catch_up_entries = static_cast<std::uint64_t>(cluster.catch_up_entries.low);
  options.snapshot_log_entries = static_cast<std::uint64_t>(cluster.snapshot_entries.low);
  options.snapshot_log_bytes = static_cast<std::uint64_t>(cluster.snapshot_kib.low) * 1024;
  options.raft.bytes_per_append_max = static_cast<std::uint32_t>(cluster.append_bytes.low);
  options.raft.inflight_bytes_max = static_cast<std::uint64_t>(cluster.inflight_bytes.low);
  options.raft.uncommitted_bytes_max = static_cast<std::uint64_t>(cluster.uncommitted_bytes.low);
  options.session_idle_entries = static_cast<std::uint64_t>(cluster.session_idle_entries.low);
  options.snapshot_send.chunk_bytes = static_cast<std::uint32_t>(cluster.chunk_bytes.low);
  options.snapshot_send.bytes_per_second =
      static_cast<std::uint64_t>(cluster.snapshot_kib_per_second.low) * 1024;
  options.log.segment_bytes = static_cast<std::uint64_t>(cluster.segment_kib.low) * 1024;
  options.log.identity = {.cluster = kClusterIdentity, .node = node};
  options.apply_batch = static_cast<std::uint32_t>(cluster.apply_batch.low);
  options.apply_pause = microseconds(cluster.apply_pause_us.low);
  if (cluster.clients_max.low != 0)
    options.clients_max = static_cast<std::uint64_t>(cluster.clients_max.low);
  options.open_proposals_max = static_cast<std::uint32_t>(cluster.open_proposals_max.low);
  const std::int64_t segments = cluster.log_segments_max.low;
  options.log_bytes_max = segments < kBoundedLogSegmentsMin
                              ? 0
                              : static_cast<std::uint64_t>(segments) * options.log.segment_bytes;
  options.raft.trailing_bytes_max = static_cast<std::uint64_t>(cluster.trailing_kib.low) * 1024;
  options.snapshot_send.window_chunks = static_cast<std::uint32_t>(cluster.window_chunks.low);
  options.snapshot_send.give_up = milliseconds(cluster.snapshot_give_up_ms.low);
  return options;
}

RaftCluster::RaftCluster(const System& system, const Scenario& scenario, sim::Options options,
                         MakeReplica make_replica, std::uint32_t groups)
    : SimCluster(system, scenario, std::move(options)),
      make_replica_(std::move(make_replica)),
      fixed_groups_(groups),
      invariants_(simulation(), nodes(), groups, [this](NodeId node) { return damages(node); }) {
  invariants_.leave_out([this](NodeId node) { return is_forgetful(node); });
  for (std::uint32_t i = 1; i <= static_cast<std::uint32_t>(scenario.cluster.nodes.low); ++i) {
    identities_[NodeId(i)] = {.replica = ReplicaId(i)};
    seats_[ReplicaId(i)] = NodeId(i);
  }
  if (scenario.options.contains(kUpgrade) && scenario.option(kUpgrade) != 0) plan_upgrade();
  if (PlannedCost::applies_to(scenario)) {
    planned_cost_.emplace();
    simulation().trace().reached(kCostLimited);
  }
  if (count_operators(scenario) > 0 && scenario.cluster.spares.low > 0) {
    simulation().schedule(TrueTime{}, [this] { provide_spares(); });
  }
  if (has_members_workload(scenario)) {
    simulation().schedule(TrueTime{}, [this] { follow_members(); });
  }
  if (!asks_for_members(scenario)) return;
  simulation().add_node(NodeId(kOperator), "operator", [this](World& world) {
    client::Options store;
    store.servers = servers();
    return std::make_unique<Operator>(world, std::move(store), wishes_);
  });
}

std::unique_ptr<Node> RaftCluster::make_node(World& world) {
  worlds_[world.self] = &world;
  replica::ReplicaOptions options = options_of(world.self);
  if (simulation().trace().details() != nullptr) options.notice = log_notices(world);
  return make_replica_(world, options);
}

std::map<NodeId, replica::NodeAddresses> RaftCluster::addresses() const {
  std::map<NodeId, replica::NodeAddresses> all;
  for (const Server& server : servers()) all[server.node].for_clients = text_of(server.address);
  return all;
}

replica::ReplicaOptions RaftCluster::options_of(NodeId node) const {
  const Identity& identity = identities_.at(node);
  replica::ReplicaOptions options = simulated_replica_options(scenario(), node);
  options.self = identity.in_options ? identity.in_options : identity.replica;
  if (outdated_.contains(node)) options.protocol = raft::kFirstProtocol;
  options.join = identity.joins;
  if (identity.replica.value > kNeverAdded) ++options.client_address.port;
  options.empty_disk_is_new = !disk_was_wiped(node);
  // As in plumbd, a follower can then pass the requests of such clients on to the leader.
  if (std::ranges::any_of(scenario().workloads, [](const WorkloadSpec& one) {
        return one.servers_known || one.servers_reached;
      }))
    options.nodes = [all = addresses()] { return all; };
  return options;
}

// Under its old identity a wiped node would break what it has promised: it must refuse to. One that
// joined cannot know that it was wiped, and no operator starts it.
bool RaftCluster::may_start(NodeId node) const {
  const auto identity = identities_.find(node);
  return identity != identities_.end() && !(disk_was_wiped(node) && identity->second.joins);
}

void RaftCluster::wind_down(NodeId node, UniqueFunction<void()> done) {
  replica::Replica& member = *replica::replica_in(simulation().node(node));
  const auto delays = [node, began = now()](const FaultPeriod& period) {
    using enum FaultKind;
    const FaultKind kind = period.fault.kind;
    const bool is_local = kind == kPause || kind == kDiskSlow || kind == kSlowProcessor;
    return period.ended >= TrueTime{began.ns - seconds(2).ns} &&
           (kind == kStall ||
            (is_local && std::ranges::count(period.fault.nodes, node.value) != 0));
  };
  member.wind_down([this, node, &member, delays, done = std::move(done)]() mutable {
    replica::Group& first = *member.group(GroupId(1));
    if (scenario().strict && first.core() != nullptr && !first.replay().note_stop()) {
      excuses().count("a slow node stops without noting its commit index");
      if (std::ranges::none_of(fault_periods(), delays))
        fail("work-is-done", name_of(node) + " stops without noting its commit index");
    }
    done();
  });
}

const replica::Replica* RaftCluster::replica_on(NodeId node) const {
  return is_forgetful(node) ? nullptr : replica_of(simulation(), node);
}

std::optional<NodeId> RaftCluster::leader_of(GroupId group) const {
  std::optional<NodeId> leader;
  Term term;
  for (const NodeId node : nodes()) {
    const replica::Group* const member = member_on(node, group);
    const raft::Raft* core = member == nullptr ? nullptr : member->core();
    if (core == nullptr || core->role() != raft::Role::kLeader || core->term() < term) continue;
    leader = node;
    term = core->term();
  }
  return leader;
}

std::uint64_t RaftCluster::damages(NodeId node) const {
  const auto identity = identities_.find(node);
  if (identity == identities_.end()) return 0;
  const std::vector<sim::Damage>& all = simulation().damages();
  const auto count = std::count_if(all.begin(), all.end(), [&](const sim::Damage& damage) {
    return damage.node == node && damage.time >= identity->second.since;
  });
  return static_cast<std::uint64_t>(count) + identity->second.missed_files +
         (disk_was_wiped(node) ? 2 : 0);
}

void RaftCluster::wipe(NodeId node) {
  insert_own_disk(node);
  SimCluster::wipe(node);
}

void RaftCluster::insert_other_disk(NodeId node) {
  insert_own_disk(node);
  const Key seed = Key("other_disk").with(++other_stores_);
  sim::DiskState disk = disk_of_other_store(make_replica_, options_of(node), random().bits(seed));
  simulation().kill(node);  // it may still be winding down
  simulation().swap_disk(node, disk);
  own_disks_[node] = std::move(disk);
}

void RaftCluster::insert_own_disk(NodeId node) {
  const auto own = own_disks_.find(node);
  if (own == own_disks_.end()) return;
  simulation().kill(node);  // it may still be winding down
  simulation().swap_disk(node, own->second);
  own_disks_.erase(own);
}

// Where a replica keeps each structure.
sim::Area RaftCluster::area_of(Structure where) const {
  const std::string log = std::string(replica::Replica::kLogDirectory) + "/";
  switch (where) {
    case Structure::kAny: return {};
    case Structure::kLog: return {.prefix = log, .from = kFirstBatch};
    case Structure::kState: return {.prefix = log, .to = kFirstBatch};
    case Structure::kSnapshot:
      return {.prefix = std::string(replica::Replica::kSnapshotDirectory) + "/"};
  }
  return {};
}

bool RaftCluster::has_any(NodeId node, Structure where) const {
  if (where != Structure::kSnapshot) return true;
  const auto names =
      simulation().current_image(node)->list(Yield::never(), replica::Replica::kSnapshotDirectory);
  return names && std::any_of(names->begin(), names->end(), [](const std::string& name) {
           return log::parse_snapshot_name(name).has_value();
         });
}

void RaftCluster::add_to(RunResult& result) const {
  result.durable_images_checked += invariants_.durable_images_checked();
  result.checks.insert("invariants of Raft");
}

void RaftCluster::after_event(NodeId node) {
  follow_healing(node);
  invariants_.after_event(node);
  if (auto finding = deletions_.after_event(node, is_forgetful(node)))
    fail(finding->property, std::move(finding->sentence));
  if (planned_cost_ && !failure_) check_planned_cost(node);
  if (scenario().strict && identities_.contains(node) && !is_up(node)) check_stop_note(node);
}

// A fault may delay the note, or end the node first. Until then, the node must be writing it.
void RaftCluster::check_stop_note(NodeId node) {
  if (replica_on(node) == nullptr) return;
  replica::Replay& replay =
      replica::replica_in(simulation().node(node))->group(GroupId(1))->replay();
  if (replay.stops_at() && !replay.note_stop() &&
      simulation().holdings(node)[R"(tasks "note stop")"] == 0)
    fail("work-is-done", name_of(node) + " stops without noting its commit index");
}

void RaftCluster::check_planned_cost(NodeId node) {
  const replica::Replica* const replica = identities_.contains(node) ? replica_on(node) : nullptr;
  if (replica == nullptr) return;
  std::optional<std::string> sentence = planned_cost_->observe(now(), *replica->core());
  if (sentence) fail(PlannedCost::kProperty, std::move(*sentence));
}

void RaftCluster::fail(const char* property, std::string sentence) {
  if (failure_) return;
  failure_ = Violation{.property = property,
                       .sentence = std::move(sentence),
                       .at = now(),
                       .event = simulation().events()};
  simulation().abort_run("violation of " + failure_->property);
}

void RaftCluster::message_sent(NodeId from, std::string_view kind, BytesView payload) {
  if (is_forgetful(from)) return check_forgetful(from, kind, payload);
  invariants_.message_sent(from, kind, payload);
}

void RaftCluster::at_end() { invariants_.at_end(); }

std::optional<Violation> RaftCluster::violation() const {
  const std::optional<Violation> found = invariants_.violation();
  return found ? found : failure_;
}

std::uint64_t RaftCluster::signature() const {
  std::vector<const raft::Raft*> cores;
  cores.reserve(nodes().size());
  for (const NodeId node : nodes()) {
    const replica::Group* const member = member_on(node, GroupId(1));
    if (member != nullptr) cores.push_back(member->core());
  }
  return signature_of(cores);
}

std::string RaftCluster::status_of(NodeId node) const {
  const std::vector<GroupId> all = invariants_.groups();
  std::string status = replica_on(node) == nullptr ? "recovering" : "running";
  std::string led;
  for (const GroupId group : all) {
    const replica::Group* const member = member_on(node, group);
    if (member == nullptr) continue;
    const raft::Raft& core = *member->core();
    if (group == GroupId(1)) {
      status =
          std::string(raft::name_of(core.role())) + ", term " + std::to_string(core.term().value);
    } else if (core.role() == raft::Role::kLeader) {
      led += (led.empty() ? "; leads group " : ", ") + std::to_string(group.value);
    }
  }
  return status + led;
}

std::string RaftCluster::describe(NodeId node) const {
  const replica::Replica* const replica = replica_on(node);
  if (is_forgetful(node)) return "has forgotten something, and is not a new replica yet";
  return replica == nullptr ? "recovering" : replica->describe();
}

}  // namespace plumbline::scenarios
