// What operators ask of a replica: its state, other members, another leader.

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

void Group::change_members(const raft::ChangeMembers& change, Done done) {
  if (!core_) return done(not_leader());
  if (log_.is_full() && core_->role() == raft::Role::kLeader) return done(no_space());
  raft::Update update = step(change);
  if (update.accepted) {
    requests_.changes.push_back({.index = update.accepted, .done = std::move(done)});
  } else {
    done(refused(update.refusal));
  }
  carry_out(update);
}

// A change is made when a configuration is committed that has no old voters beside it.
void Group::answer_changes(const Applied& applied) {
  const auto configuration = raft::decode_configuration(applied.entry.payload.view());
  if (!configuration || configuration->joint()) return;
  forget_departed(*configuration);
  for (Requests::Change& change : std::exchange(requests_.changes, {})) {
    if (change.index > applied.index) {
      requests_.changes.push_back(std::move(change));
    } else {
      change.done({.how = Ended::kDone});
    }
  }
}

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

// A leader that removes itself gives up its term when that change is committed. Of other changes a
// deposed leader does not know whether they were made.
void Group::abandon_changes() {
  const LogIndex commit = core_->commit();
  for (Requests::Change& change : std::exchange(requests_.changes, {})) {
    const bool committed = change.index > core_->base().index && change.index <= commit &&
                           core_->term_at(change.index) == leading_;
    const bool made = committed && !core_->meta_at(commit).configuration.joint();
    change.done({.how = made ? Ended::kDone : Ended::kUnknown});
  }
}

void Group::transfer_leadership(ReplicaId to, Done done) {
  if (!core_) return done(not_leader());
  raft::Update update = step(raft::TransferLeadership{to});
  if (update.refusal == raft::Refusal::kNone) {
    requests_.transfers.push_back(std::move(done));
  } else {
    done(refused(update.refusal));
  }
  carry_out(update);
}

// The transfer has ended when this replica leads no more, or no longer hands over.
void Group::answer_transfers() {
  const raft::Leader* const leader = core_->leading();
  if (leader != nullptr && leader->transfer.to) return;
  const Ended how = leader == nullptr ? Ended::kDone : Ended::kNotCaughtUp;
  for (Done& done : std::exchange(requests_.transfers, {})) {
    done({.how = how, .leader = leader_node()});
  }
}

// The member that was chosen may be down. The core gives up after an election time-out, and then
// chooses another here.
bool Group::hand_over() {
  if (core_->role() != raft::Role::kLeader || core_->leading()->peers.empty()) return true;
  if (!core_->leading()->transfer.to) drive(raft::TransferLeadership{});
  return false;
}

void Group::tell_leader() {
  const ReplicaId leader = core_->leader();
  if (std::exchange(told_leader_, leader) == leader) return;
  const std::string term = " in term " + std::to_string(core_->term().value);
  if (!leader) return notice("has no leader" + term);
  if (leader == options_.self) return notice("leads" + term, Notice::Level::kInfo);
  notice("follows node " + std::to_string(leader_node().value) + term, Notice::Level::kInfo);
}

std::string Group::describe() const {
  std::string text = raft::describe(*core_);
  text += ", applied " + std::to_string(applied_.value);
  text += ", revision " + std::to_string(machine_->revision().value);
  const std::string waits = raft::waits_for(*core_);
  if (!waits.empty()) text += "; waits " + waits;
  if (log_.is_full()) text += "; its disk is full";
  text += "; pending: " + std::to_string(requests_.proposals.size()) + " commands, ";
  text += std::to_string(requests_.reads.size() + requests_.reads_at_index.size()) + " reads, ";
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
  status.set_log_bytes(log_.bytes());
  status.set_group_identity(identity_.origin.identity.value);
  status.set_store(options_.store);
  status.set_latest_protocol(options_.protocol);
  status.set_protocol(protocol());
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
    if (!snapshots_.outbox) continue;
    const SnapshotOutbox::State snapshot = snapshots_.outbox->state_of(progress.id);
    peer.set_snapshot_sent(snapshot.sent);
    peer.set_snapshot_total(snapshot.total);
  }
}

}  // namespace plumbline::replica
