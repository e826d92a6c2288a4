// What operators ask of a replica: its status, and that it hands leadership over before it stops.

#include <algorithm>
#include <utility>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

const char* name_of(raft::Progress::Pace pace) {
  switch (pace) {
    case raft::Progress::Pace::kProbe: return "probe";
    case raft::Progress::Pace::kReplicate: return "replicate";
    case raft::Progress::Pace::kSnapshot: return "snapshot";
  }
  return "?";
}

}  // namespace

// No number is given twice, so who has left does not come back under it. But a leader's status
// names those whom it has yet to tell that they have left.
void Group::forget_departed(const raft::Configuration& committed) {
  const raft::Leader* const leader = core_->leading();
  std::erase_if(contacts_.heard_at, [&](const auto& heard) {
    const ReplicaId id = heard.first;
    if (id >= committed.next_id || raft::is_member(committed, id)) return false;
    const auto is_it = [&](const raft::Progress& peer) { return peer.id == id; };
    return leader == nullptr || std::none_of(leader->peers.begin(), leader->peers.end(), is_it);
  });
}

// The member that was chosen may be down. The core gives up after an election time-out, and then
// chooses another here.
bool Group::hand_over() {
  if (core_->role() != raft::Role::kLeader || core_->leading()->peers.empty()) return true;
  if (!core_->leading()->transfer.to) drive(raft::TransferLeadership{});
  return false;
}

bool Group::has_answered(ReplicaId replica, Instant since) const {
  if (replica == options_.self) return true;
  const auto heard = contacts_.heard_at.find(replica);
  if (heard == contacts_.heard_at.end() || heard->second < since) return false;
  const auto doubts = [&](const raft::Progress& peer) {
    return peer.id == replica && peer.in_doubt;
  };
  return core_->leading() == nullptr || std::ranges::none_of(core_->leading()->peers, doubts);
}

std::string Group::describe() const {
  std::string text = raft::describe(*core_);
  text += ", applied " + std::to_string(applied_.value);
  text += ", revision " + std::to_string(machine_->revision().value);
  const std::string waits = raft::waits_for(*core_);
  if (!waits.empty()) text += "; waits " + waits;
  if (log_.is_full()) text += "; its disk is full";
  text += "; pending: " + std::to_string(requests_.waiting_commands()) + " commands, ";
  text += std::to_string(requests_.waiting_reads()) + " reads, ";
  return text + std::to_string(held_.size()) + " messages that wait for a sync";
}

void Group::describe(wire::Status& status) const {
  status.set_node(world_.self.value);
  status.set_replica(options_.self.value);
  status.set_role(raft::name_of(core_->role()));
  status.set_term(core_->term().value);
  status.set_commit(core_->commit().value);
  status.set_applied(applied_.value);
  status.set_last_index(core_->last_index().value);
  status.set_last_term(core_->term_at(core_->last_index()).value);
  status.set_revision(machine_->revision().value);
  status.set_leader(leader_node().value);
  status.set_leader_replica(core_->leader().value);
  status.set_durable(core_->durable_index().value);
  status.set_first_index(core_->base().index.next().value);
  status.set_snapshot_index(core_->snapshot().index.value);
  status.set_snapshot_term(core_->snapshot().term.value);
  status.set_waits_for(raft::waits_for(*core_));
  status.set_doubt_until(core_->hard_state().doubt.until.value);
  status.set_damage(damage_);
  status.set_disk_full(log_.is_full());
  status.set_space_wanted(log_.space().wanted_bytes(world_.clock.now()));
  status.set_snapshots_begun(lag_.snapshots());
  status.set_is_behind(is_behind());
  status.set_log_bytes(log_.bytes());
  status.set_group_identity(identity_.origin.identity.value);
  status.set_store(options_.store);
  status.set_latest_protocol(options_.protocol);
  status.set_protocol(protocol());
  status.set_cluster(options_.log.identity.cluster);
  if (options_.origin) *status.mutable_origin() = options_.origin();
  for (const raft::Seat& seat : core_->configuration().seats) {
    if (seat.start) status.add_have_run(seat.node.value);
  }
  if (is_returning_) {
    status.set_role("returning");
    status.set_waits_for("for a leader to make it a new replica, because its data is lost");
  }
  describe_members(*status.mutable_members());
  describe_peers(status);
  withhold_old_state(status);
  if (options_.nodes) {
    for (const auto& [node, addresses] : options_.nodes()) {
      wire::NodeAddresses& known = *status.add_nodes();
      known.set_node(node.value);
      known.set_for_nodes(addresses.for_nodes);
      known.set_for_clients(addresses.for_clients);
    }
  }
}

void Group::describe_members(wire::Members& members) const {
  const raft::Configuration& configuration = core_->configuration();
  const auto tell = [&](ReplicaId replica, wire::Member& member) {
    member.set_replica(replica.value);
    member.set_node(node_of(replica).value_or(NodeId()).value);
  };
  for (const ReplicaId id : configuration.voters) tell(id, *members.add_voters());
  for (const ReplicaId id : configuration.outgoing) tell(id, *members.add_outgoing());
  for (const raft::Learner& learner : configuration.learners) {
    tell(learner.id, *members.add_learners());
  }
  members.set_index(core_->members_index().value);
  members.set_committed(core_->members_index() <= core_->commit());
  members.set_next_id(configuration.next_id.value);
}

void Group::describe_peers(wire::Status& status) const {
  if (core_->leading() == nullptr) return;
  for (const raft::Progress& progress : core_->leading()->peers) {
    wire::PeerProgress& peer = *status.add_peers();
    peer.set_replica(progress.id.value);
    peer.set_match(progress.match.value);
    peer.set_next(progress.next.value);
    peer.set_pace(name_of(progress.pace));
    peer.set_inflight(static_cast<std::uint32_t>(progress.inflight.size()));
    peer.set_in_doubt(progress.in_doubt);
    const bool learns = raft::find_learner(core_->configuration(), progress.id) != nullptr;
    peer.set_caught_up(learns && progress.caught_up);
    peer.set_departing(progress.departing);
    if (const auto heard = contacts_.heard_at.find(progress.id);
        heard != contacts_.heard_at.end()) {
      const Duration silent = world_.clock.now() - heard->second;
      peer.set_silent_ms(static_cast<std::uint64_t>(silent.ns / 1'000'000));
    }
    if (!snapshots_.outbox()) continue;
    const SnapshotOutbox::State snapshot = snapshots_.outbox()->state_of(progress.id);
    peer.set_snapshot_sent(snapshot.sent);
    peer.set_snapshot_total(snapshot.total);
  }
}

void Group::withhold_old_state(wire::Status& status) const {
  if (has_replayed()) return;
  status.clear_commit();
  status.clear_applied();
  status.clear_revision();
  if (!identity() || core_->in_doubt()) return;
  const std::string others = status.waits_for().empty() ? "" : status.waits_for() + ", and ";
  status.set_waits_for(others + "to replay its log, which ends at entry " +
                       std::to_string(core_->last_index().value) + " of term " +
                       std::to_string(core_->term_at(core_->last_index()).value));
}

}  // namespace plumbline::replica
