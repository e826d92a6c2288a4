// A silent replica is often only busy, while a closed connection usually means that its process has
// ended. So silence is excused for Options::grace(), and a closed connection ends that grace.
//
// A follower's election timer starts when the grace ends, and is never shortened. So a live leader
// has an election timeout to connect again after a reset, a follower that was paused itself has the
// same time to read its messages, and every promise to a leader with a lease is kept.

#include <utility>

#include "nodes/raft/quorum.h"
#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kSuspects{"raft.suspects_leader",
                                "suspects leader r{a}, whose last message came {b:ms} ago"};
const trace::Probe kLeaderDisconnected{"raft.leader_disconnected", trace::Probe::Need::kOptional};
const trace::Probe kCheckExcused{"raft.failed_check_excused", trace::Probe::Need::kOptional};

bool has_connected_quorum(const Raft& leader) {
  Voters connected{leader.self()};
  for (const Progress& peer : leader.leading()->peers) {
    if (!peer.disconnected) connected.push_back(peer.id);
  }
  return is_quorum(leader.configuration(), connected);
}

}  // namespace

// A sleeping replica sleeps on.
void Raft::disconnected(Step& s, ReplicaId peer) {
  if (options_.grace() == Duration()) return;
  if (Leader* const leader = as_leader()) {
    Progress* const progress = leader->find(peer);
    if (progress == nullptr || std::exchange(progress->disconnected, true)) return;
    // The next check will not be excused, so the followers need time to connect again.
    if (!has_connected_quorum(*this)) leader->check_quorum_at = s.now + options_.election_timeout;
    return;
  }
  const Follower* const follower = as_follower();
  if (follower == nullptr || follower->leader != peer || !follower->in_grace) return;
  s.sink.reached(kLeaderDisconnected);
  end_grace(s);
}

void Raft::begin_grace() { as_follower()->in_grace = options_.grace() > Duration(); }

void Raft::end_grace(Step& s) {
  Follower& follower = *as_follower();
  s.sink.emit(kSuspects, follower.leader.value,
              static_cast<std::uint64_t>((s.now - follower.heard).ns));
  follower.in_grace = false;
  restart_election_timer(s);
}

// REQUIRES: this replica is a follower.
Instant Raft::grace_ends_at() const {
  return std::get<Follower>(volatile_.role).heard + options_.grace();
}

bool Raft::expects_its_leader(Instant now) const {
  const auto* const follower = std::get_if<Follower>(&volatile_.role);
  return hears_a_leader(now) ||
         (follower != nullptr && follower->in_grace && now < grace_ends_at());
}

// Counts checks and not time: a leader that was paused has not read the answers yet.
bool Raft::excuses_failed_check(Step& s) {
  const Duration silence = options_.election_timeout * ++as_leader()->failed_checks;
  if (silence >= options_.silence_timeout || !has_connected_quorum(*this)) return false;
  s.sink.reached(kCheckExcused);
  return true;
}

}  // namespace plumbline::raft
