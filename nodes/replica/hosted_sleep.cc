// The shell's part of sleep (nodes/raft/sleep.cc): heartbeats between nodes take the place of those
// of the group.

#include <algorithm>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/replica/hosting.h"

namespace plumbline::replica {

raft::Voters HostedGroup::live_voters() const {
  raft::Voters live;
  for (const raft::Seat& seat : core()->configuration().seats) {
    if (raft::is_voter(core()->configuration(), seat.id) && node_.neighbours.is_alive(seat.node)) {
      live.push_back(seat.id);
    }
  }
  return live;
}

bool HostedGroup::has_live_quorum() const {
  return raft::is_quorum(core()->configuration(), live_voters());
}

void HostedGroup::set_deadline_unless_parked() {
  if (core()->leader()) sleep_.parked = false;
  if (!sleep_.parked) set_deadline();
}

// A leader offers sleep with its first heartbeat after the work is done. Waking costs no message,
// but thousands of groups that stay awake for a second would overload the node.
void HostedGroup::on_deadline() {
  for (const ReplicaId to : std::exchange(unsent_snapshots_, {})) drive(raft::SnapshotFailed{to});
  if (sleep_.parked || node_.world.clock.now() < core()->next_deadline())
    return set_deadline_unless_parked();
  if (const raft::Leader* const leader = core()->leading()) {
    raft::Sleep sleep;
    for (const raft::Progress& peer : leader->peers) {
      if (!node_.neighbours.is_alive(node_of(peer.id).value_or(NodeId())))
        sleep.absent.push_back(peer.id);
    }
    if (core()->may_sleep(sleep.absent)) return drive(sleep);
  }
  sleep_.parked = !core()->leader() && !has_live_quorum();
  if (sleep_.parked) return;
  const auto* const follower = std::get_if<raft::Follower>(&core()->volatile_state().role);
  const bool in_grace = follower != nullptr && follower->in_grace;
  const bool has_timed_out = core()->leading() == nullptr && !in_grace &&
                             node_.world.clock.now() >= core()->volatile_state().election_at;
  if (!has_timed_out || node_.wake_ups.may_campaign(options().group))
    drive(raft::DeadlineReached{});
}

void HostedGroup::neighbour_changed(NodeId node) {
  // The node has had its grace, so the group grants no second one.
  if (!node_.neighbours.is_alive(node)) connection_closed(node);
  if (sleep_.parked) {
    if (has_live_quorum()) queue_wake_up();
  } else if (const raft::Leader* const leader = core()->leading()) {
    const auto is_there = [&](const raft::Progress& peer) { return node_of(peer.id) == node; };
    if (std::none_of(leader->peers.begin(), leader->peers.end(), is_there)) return;
    if (node_.neighbours.is_alive(node) || !has_live_quorum()) queue_wake_up();
  } else if (core()->is_asleep() && leader_node() == node) {
    queue_wake_up();
  }
}

void HostedGroup::queue_wake_up() {
  if (!std::exchange(sleep_.queued, true)) node_.wake_ups.add(options().group);
}

void HostedGroup::wake_early() {
  if (!sleep_.queued || std::exchange(sleep_.was_put_first, true)) return;
  node_.wake_ups.put_first(options().group);
}

// All members choose the same one to campaign first, so that votes are rarely split.
bool HostedGroup::wake_in_turn() {
  if (!std::exchange(sleep_.queued, false)) return false;
  sleep_.was_put_first = false;
  const bool has_quorum = has_live_quorum();
  if (sleep_.parked && !has_quorum) return false;
  const raft::Voters live = live_voters();
  const bool is_chosen = has_quorum && live[options().group.value % live.size()] == options().self;
  wake(sleep_.campaigns.value_or(is_chosen));
  sleep_.parked = !core()->leader() && !has_quorum;
  return true;
}

// The core wakes up by itself, but does not know for how long the node of its leader is silent.
void HostedGroup::wake_for(NodeId from, PeerMessage& message) {
  auto* const m = std::get_if<raft::Message>(&message.message);
  if (m == nullptr) return;
  const bool campaigns =
      m->kind == raft::MessageKind::kPreVote || m->kind == raft::MessageKind::kVote;
  if (sleep_.queued || sleep_.parked || (campaigns && core()->is_asleep())) {
    wake(/*first=*/false, /*leader_is_gone=*/campaigns && m->from == core()->leader());
  }
  if (!m->sleep || m->kind != raft::MessageKind::kAppend) return;
  // Nothing would end a sleep under a leader whose node has failed before this offer arrived.
  m->sleep = message.life != 0 && message.life == node_.neighbours.life_of(from);
  sleep_.leader_life = message.life;
}

void HostedGroup::wake(bool first, bool leader_is_gone) {
  raft::Wake wake{.leader_silent_for = options().raft.election_timeout, .first = first};
  const bool follows = core()->is_asleep() && core()->leading() == nullptr && !leader_is_gone;
  const bool leader_lives = follows && node_.neighbours.is_alive(leader_node()) &&
                            node_.neighbours.life_of(leader_node()) == sleep_.leader_life;
  if (leader_lives) {
    wake.leader_silent_for = node_.world.clock.now() - node_.neighbours.heard_at(leader_node());
  }
  if (!leader_lives || !node_.neighbours.is_in_grace(leader_node())) {
    connection_closed(leader_node());
  }
  sleep_ = {.parked = false};
  drive(wake);
}

}  // namespace plumbline::replica
