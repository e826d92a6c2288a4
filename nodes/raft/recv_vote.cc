#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kGranted{
    "raft.vote_granted",
    "grants r{b} its vote in term {a}; the candidate's last entry is {c} (term {d})"};
constexpr trace::Kind kRefusedTerm{"raft.vote_refused_term",
                                   "refuses r{b} its vote in term {a}: is in term {c}"};
constexpr trace::Kind kRefusedGiven{"raft.vote_refused_given",
                                    "refuses r{b} its vote in term {a}: has voted for r{c}"};
constexpr trace::Kind kRefusedLog{"raft.vote_refused_log",
                                  "refuses r{b} its vote in term {a}: the candidate's last entry "
                                  "{c} (term {d}) is older than its own"};
constexpr trace::Kind kIgnored{
    "raft.vote_ignored", "ignores r{b}'s request for a vote in term {a}: hears from leader r{c}"};
constexpr trace::Kind kRefusedDoubt{
    "raft.vote_refused_doubt", "refuses r{b} its vote in term {a}: is in doubt about its own log"};
const trace::Probe kDoubtful{"raft.vote_refused_in_doubt", trace::Probe::Need::kOptional};
const trace::Probe kRefusedByLog{"raft.vote_refused_by_log"};

}  // namespace

void Raft::receive_vote(Step& s, const Message& m) {
  if (defends_a_leader(m, s.now)) {
    return s.sink.emit(kIgnored, m.term.value, m.from.value, leader().value);
  }
  adopt_later_term(s, m);

  const bool vote_is_free = !voted_for() || voted_for() == m.from;
  bool granted = false;
  if (m.term < term()) {
    s.sink.emit(kRefusedTerm, m.term.value, m.from.value, term().value);
  } else if (!vote_is_free) {
    s.sink.emit(kRefusedGiven, m.term.value, m.from.value, voted_for().value);
  } else if (in_doubt() && !may_vote_in_doubt(m)) {
    s.sink.reached(kDoubtful);
    s.sink.emit(kRefusedDoubt, m.term.value, m.from.value);
  } else if (!is_up_to_date(m) && !may_vote_in_doubt(m)) {
    s.sink.reached(kRefusedByLog);
    s.sink.emit(kRefusedLog, m.term.value, m.from.value, m.index.value, m.log_term.value);
  } else {
    granted = true;
    grant_vote(s, m);
  }

  Message reply = message_to(m.from, MessageKind::kVoteReply);
  reply.round = m.round;
  reply.reject = !granted;
  // A term or a vote that a crash could take back must not be told to anyone (thesis 3.8).
  send(s, reply, volatile_.durability.of_hard_state());
}

void Raft::grant_vote(Step& s, const Message& m) {
  s.sink.emit(kGranted, m.term.value, m.from.value, m.index.value, m.log_term.value);
  if (voted_for() != m.from) {
    persistent_.hard_state.voted_for = m.from;
    save_hard_state(s);
  }
  // Whoever asked for pre-votes gives way, and leaves the candidate the time it needs.
  if (role() == Role::kPreCandidate) become_follower(s, term(), ReplicaId());
  restart_election_timer(s);
}

}  // namespace plumbline::raft
