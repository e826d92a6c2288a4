// A group with nothing to do needs neither timers nor messages. Sleep only delays time-outs, so it
// cannot affect safety: a lease runs out as usual, and a read wakes the group to be confirmed.
//
// Liveness needs the shell. It wakes a follower when the node of its leader falls silent or starts
// again, and a leader when it loses its quorum of nodes, or when the node of a member returns.
// Everything else reaches a sleeping replica as a message, and each message wakes it.

#include <algorithm>
#include <utility>

#include "nodes/raft/quorum.h"
#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kSleeps{"raft.sleeps", "sleeps after entry {a}, in term {b}"};
constexpr trace::Kind kWakes{"raft.wakes", "wakes up in term {a}"};
const trace::Probe kGroupSleeps{"raft.group_sleeps", trace::Probe::Need::kOptional};
const trace::Probe kWokeAlone{"raft.woke_without_leader", trace::Probe::Need::kOptional};

// A removed replica may have ended before it has acknowledged its removal.
bool is_absent(const Progress& peer, const Voters& absent) {
  return contains(absent, peer.id) || (peer.departing && peer.silent);
}

}  // namespace

bool Raft::may_sleep(const Voters& absent) const {
  const Leader* const leader = leading();
  if (leader == nullptr || leader->transfer.to || !leader->reads.confirming.empty()) return false;
  if (commit() < last_index() || durable_index() < last_index()) return false;
  Voters present{self()};
  for (const Progress& peer : leader->peers) {
    if (is_absent(peer, absent)) continue;
    if (peer.match < last_index() || peer.in_doubt) return false;
    present.push_back(peer.id);
  }
  return is_quorum(configuration(), present);
}

void Raft::offer_sleep(Step& s, const Sleep& sleep) {
  if (is_asleep() || !may_sleep(sleep.absent)) return;
  const auto& peers = leading()->peers;
  const auto agrees = [&](const Progress& peer) {
    return peer.asleep || is_absent(peer, sleep.absent);
  };
  if (!std::all_of(peers.begin(), peers.end(), agrees)) {
    s.offers_sleep = true;
    return lead_on(s);
  }
  // A group that soon sleeps again never checks its quorum, and would never learn who is silent.
  for (Progress& peer : as_leader()->peers) peer.silent = !peer.asleep;
  volatile_.asleep = true;
  s.sink.reached(kGroupSleeps);
  s.sink.emit(kSleeps, last_index().value, term().value);
}

// The offer may be late: then this log is longer than the one that it was made for.
void Raft::accept_sleep(Step& s, const Message& m) {
  const bool has_same_log =
      m.index == last_index() && commit() == m.index && durable_index() == m.index;
  if (!has_same_log || in_doubt() || !as_follower()->reads.asked.empty()) return;
  volatile_.asleep = true;
  s.sink.emit(kSleeps, last_index().value, term().value);
}

// REQUIRES: this replica sleeps.
void Raft::wake_for(Step& s, const Event& event) {
  if (const auto* received = std::get_if<Receive>(&event)) {
    const Message& m = received->message;
    const bool agrees = m.kind == MessageKind::kAppendReply && m.sleep && m.term == term();
    if (!agrees) wake(s, {}, /*wakes_leader=*/m.from != leader());
    return;
  }
  const bool is_for_leaders = std::holds_alternative<Propose>(event) ||
                              std::holds_alternative<ChangeMembers>(event) ||
                              std::holds_alternative<TransferLeadership>(event);
  if (std::holds_alternative<ReadRequest>(event) || (is_for_leaders && leading() != nullptr)) {
    wake(s, {}, /*wakes_leader=*/false);
  }
}

void Raft::wake(Step& s, const Wake& wake, bool wakes_leader) {
  const bool slept = std::exchange(volatile_.asleep, false);
  if (slept) s.sink.emit(kWakes, term().value);
  if (Leader* const leader = as_leader()) {
    for (Progress& peer : leader->peers) peer.asleep = false;
    if (!slept) return;
    for (Progress& peer : leader->peers) peer.checked_round = peer.round;
    leader->failed_checks = 0;
    leader->heartbeat_at = s.now + options_.heartbeat_interval;
    leader->check_quorum_at = s.now + options_.election_timeout;
    return;
  }
  if (slept) {
    Instant& heard = as_follower()->heard;
    heard = std::max(heard, s.now - wake.leader_silent_for);
    if (!expects_its_leader(s.now)) {
      s.sink.reached(kWokeAlone);
      become_follower(s, term(), ReplicaId());
    } else if (wakes_leader) {
      // Otherwise this replica would miss the heartbeats of a healthy leader, and depose it.
      refuse_leader(s, {.from = leader()});
    }
  }
  restart_election_timer(s);
  if (wake.first && !hears_a_leader(s.now)) volatile_.election_at = s.now;
}

}  // namespace plumbline::raft
