#include <algorithm>
#include <utility>

#include "nodes/raft/quorum.h"
#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kRepaired{"raft.repaired",
                                "is no longer in doubt: its log is repaired up to entry {a}"};
const trace::Probe kRepairs{"raft.doubt_settled", trace::Probe::Need::kOptional};
const trace::Probe kIdleDoubt{"raft.idle_doubt_ended", trace::Probe::Need::kOptional};

}  // namespace

// With two voters, each commit needs both. Voters change only through a joint configuration, so
// that also holds for the configuration before this one, and for any that can follow without this
// replica having it.
bool Raft::is_in_every_majority() const {
  const auto needs_self = [this](const Voters& voters) {
    return voters.size() <= 2 && contains(voters, self());
  };
  const Configuration& members = configuration();
  return needs_self(members.voters) && (!members.joint() || needs_self(members.outgoing));
}

// A vote attests that the candidate lacks no committed entry, which a damaged log cannot do. But a
// candidate that is in every majority has them all, even if the damaged log is longer. Without
// this vote a group of two would never have a leader again. The candidate decides whether it is in
// every majority, because this replica may have lost the latest configuration.
bool Raft::may_vote_in_doubt(const Message& m) const {
  return in_doubt() && m.in_every_majority && m.index >= commit();
}

// This replica agrees with a leader up to `verified`. That repairs it
// - when nothing that it may have acknowledged lies behind: who leads holds all of that which is
//   committed, for its election did not rely on the log of this replica as it is now;
// - or when the leader's own entries are among it, and it came to lead after the damage was found:
//   then everything of earlier terms that is committed lies before those.
void Raft::note_repair(const Message& m, LogIndex verified) {
  if (!in_doubt()) return;
  const Doubt& doubt = persistent_.hard_state.doubt;
  const bool all = verified >= doubt.until;
  const bool later_leader = m.term > doubt.term && term_at(verified) == m.term;
  if (!all && !later_leader) return;
  // The least that will do: what arrives while that is being synced need not be waited for.
  LogIndex& enough = volatile_.repaired_at;
  enough = enough ? std::min(enough, verified) : verified;
}

// Only when it is on the disk: a crash must not find the doubt settled and the entries gone.
void Raft::settle_doubt(Step& s) {
  if (!in_doubt() || !volatile_.repaired_at || durable_index() < volatile_.repaired_at) return;
  s.sink.reached(kRepairs);
  s.sink.emit(kRepaired, volatile_.repaired_at.value);
  volatile_.repaired_at = LogIndex();
  persistent_.hard_state.doubt = Doubt();
  save_hard_state(s);
  restart_election_timer(s);
}

// Who has lost a tail that nobody else has, in the very term of this leader, holds this leader's
// log and cannot know that this is all there was. The next write would end that, and so does the
// first entry of another leader. A group that writes nothing would stay one failure poorer for
// ever: when nothing has changed for an election time-out, another is asked to lead.
void Raft::end_idle_doubt(Step& s) {
  const auto& peers = leading()->peers;
  const bool doubtful = std::any_of(peers.begin(), peers.end(), [&](const Progress& peer) {
    return peer.in_doubt && !peer.departing && peer.match == last_index();
  });
  const LogIndex seen =
      std::exchange(as_leader()->in_doubt_at, doubtful ? last_index() : LogIndex());
  if (!doubtful || seen != last_index() || leading()->transfer.to) return;
  if (!others_can_lead(/*with_own_vote=*/true)) return;
  s.sink.reached(kIdleDoubt);
  begin_transfer(s, next_leader());
}

}  // namespace plumbline::raft
