#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kPreVoteGranted{
    "raft.pre_vote_granted",
    "grants r{b} a pre-vote for term {a}; the candidate's last entry is {c} (term {d})"};
constexpr trace::Kind kPreVoteRefusedTerm{"raft.pre_vote_refused_term",
                                          "refuses r{b} a pre-vote for term {a}: is in term {c}"};
constexpr trace::Kind kRefusedLeader{
    "raft.pre_vote_refused_leader", "refuses r{b} a pre-vote for term {a}: hears from leader r{c}"};
constexpr trace::Kind kPreVoteRefusedLog{"raft.pre_vote_refused_log",
                                         "refuses r{b} a pre-vote for term {a}: the candidate's "
                                         "last entry {c} (term {d}) is older than its own"};
constexpr trace::Kind kPreVoteRefusedDoubt{
    "raft.pre_vote_refused_doubt",
    "refuses r{b} a pre-vote for term {a}: is in doubt about its own log"};
const trace::Probe kRefusedBySticky{"raft.pre_vote_refused_by_stickiness"};

}  // namespace

// Thesis 9.6. Answers what a vote would be and promises nothing: neither term nor vote changes, and
// the answer waits for no disk. A leader that asks has stepped down, so it gets no grace.
void Raft::receive_pre_vote(Step& s, const Message& m) {
  Message reply = message_to(m.from, MessageKind::kPreVoteReply);
  reply.round = m.round;
  if (m.term <= term()) {
    reply.reject = true;
    s.sink.emit(kPreVoteRefusedTerm, m.term.value, m.from.value, term().value);
  } else if (m.from == leader() ? hears_a_leader(s.now) : expects_its_leader(s.now)) {
    reply.reject = true;
    s.sink.reached(kRefusedBySticky);
    s.sink.emit(kRefusedLeader, m.term.value, m.from.value, leader().value);
  } else if (in_doubt() && !may_vote_in_doubt(m)) {
    reply.reject = true;
    s.sink.emit(kPreVoteRefusedDoubt, m.term.value, m.from.value);
  } else if (!is_up_to_date(m) && !may_vote_in_doubt(m)) {
    reply.reject = true;
    s.sink.emit(kPreVoteRefusedLog, m.term.value, m.from.value, m.index.value, m.log_term.value);
  } else {
    reply.term = m.term;
    s.sink.emit(kPreVoteGranted, m.term.value, m.from.value, m.index.value, m.log_term.value);
  }
  send(s, reply, Ticket());
}

}  // namespace plumbline::raft
