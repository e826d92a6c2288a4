#include <utility>

#include "nodes/base/hash.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kPreCandidate{
    "raft.pre_candidate", "starts a pre-vote for term {a}; its last entry is {b} (term {c})"};
constexpr trace::Kind kCampaigns{
    "raft.candidate", "starts an election for term {a}; its last entry is {b} (term {c})"};
constexpr trace::Kind kCounts{"raft.counts_vote", "has {b} of {c} votes in term {a}"};
constexpr trace::Kind kLeads{"raft.leader",
                             "becomes leader of term {a}; its last entry is {b} (term {c})"};
const trace::Probe kSplitVote{"raft.split_vote"};
const trace::Probe kDuplicateVote{"raft.duplicate_vote"};

}  // namespace

// The deadlines of a replica that does not lead.
void Raft::wait_on(Step& s) {
  Follower* follower = as_follower();
  if (follower != nullptr && !follower->reads.asked.empty() && s.now >= follower->reads.again_at) {
    // One that may not campaign would ask a dead leader for ever.
    if (expects_its_leader(s.now)) {
      ask_leader(s);
    } else {
      fail_forwarded(s);
    }
  }
  if (follower != nullptr && follower->in_grace) {
    if (s.now >= grace_ends_at()) end_grace(s);
    return;
  }
  if (may_campaign() && s.now >= volatile_.election_at) campaign(s);
}

void Raft::campaign(Step& s) {
  const auto* candidate = std::get_if<Candidate>(&volatile_.role);
  if (candidate != nullptr && candidate->ballot.opposed) s.sink.reached(kSplitVote);
  ++volatile_.attempt;
  options_.pre_vote ? start_pre_vote(s) : start_election(s, false);
}

void Raft::start_pre_vote(Step& s) {
  leave_role(s);
  volatile_.role = PreCandidate();
  restart_election_timer(s);
  const Term wanted = term().next();
  s.sink.emit(kPreCandidate, wanted.value, last_index().value, persistent_.log.last_term().value);
  for (const ReplicaId voter : voters_of(configuration())) {
    if (voter == self()) continue;
    Message ask = message_to(voter, MessageKind::kPreVote);
    ask.term = wanted;
    ask.index = last_index();
    ask.log_term = persistent_.log.last_term();
    ask.round = volatile_.attempt;
    ask.in_every_majority = is_in_every_majority();
    send(s, ask, Ticket());
  }
  count_pre_vote(s, self());
}

void Raft::start_election(Step& s, bool transfer) {
  leave_role(s);
  const Term wanted = term().next();
  persistent_.hard_state.term = wanted;
  persistent_.hard_state.voted_for = self();
  volatile_.attempt = 0;
  save_hard_state(s);
  volatile_.role = Candidate();
  restart_election_timer(s);
  s.sink.emit(kCampaigns, wanted.value, last_index().value, persistent_.log.last_term().value);
  for (const ReplicaId voter : voters_of(configuration())) {
    if (voter == self()) continue;
    Message call = message_to(voter, MessageKind::kVote);
    call.index = last_index();
    call.log_term = persistent_.log.last_term();
    call.round = volatile_.attempt;
    call.transfer = transfer;
    call.in_every_majority = is_in_every_majority();
    // Else a crash could let it call for votes of this term again, or give its own to another.
    send(s, call, volatile_.durability.of_hard_state());
  }
}

// REQUIRES: this replica is a pre-candidate.
void Raft::count_pre_vote(Step& s, ReplicaId voter) {
  if (!is_voter(configuration(), voter)) return;
  Ballot& ballot = std::get<PreCandidate>(volatile_.role).ballot;
  if (!ballot.grant(voter)) return s.sink.reached(kDuplicateVote);
  if (is_quorum(configuration(), ballot.granted)) start_election(s, false);
}

// REQUIRES: this replica is a candidate.
void Raft::count_vote(Step& s, ReplicaId voter) {
  if (!is_voter(configuration(), voter)) return;
  Ballot& ballot = std::get<Candidate>(volatile_.role).ballot;
  if (!ballot.grant(voter)) return s.sink.reached(kDuplicateVote);
  s.sink.emit(kCounts, term().value, ballot.granted.size(), voters_of(configuration()).size());
  if (is_quorum(configuration(), ballot.granted)) become_leader(s);
}

void Raft::become_leader(Step& s) {
  s.sink.emit(kLeads, term().value, last_index().value, persistent_.log.last_term().value);
  Leader leader;
  leader.heartbeat_at = s.now + options_.heartbeat_interval;
  leader.check_quorum_at = s.now + options_.election_timeout;
  for (LogIndex i = commit().next(); i <= last_index(); i = i.next()) {
    leader.uncommitted_bytes += entry(i).payload.size();
  }
  const Entry noop = first_entry();
  if (options_.noop_on_election) leader.uncommitted_bytes += noop.payload.size();
  volatile_.role = std::move(leader);
  refresh_peers(last_index().next());
  if (options_.noop_on_election) {
    store_entries(s, last_index().next(), &noop, &noop + 1);
    replicate_to_all(s);
  } else {
    heartbeat(s);
  }
  tend_members(s);
}

// Of its term. The group has no identity yet if no entry since the very first has one. Entries that
// were removed may have had one.
Entry Raft::first_entry() const {
  const bool is_new = options_.new_identity && !base().index && !identity_in_log();
  Entry entry = is_new ? make_identity_entry(options_.new_identity) : Entry();
  entry.term = term();
  return entry;
}

void Raft::restart_election_timer(Step& s) { volatile_.election_at = s.now + election_timeout(); }

// At least the minimum, and twice that at most. Drawn from what the time-out is for, so that
// nothing else that happens here or elsewhere changes it.
Duration Raft::election_timeout() const {
  const auto least = static_cast<std::uint64_t>(options_.election_timeout.ns);
  const std::uint64_t spread = least / 100 * options_.election_spread_percent;
  if (spread == 0) return options_.election_timeout;
  std::uint64_t bits = combine(options_.timeout_seed, self().value);
  bits = combine(combine(bits, term().value), volatile_.attempt);
  return Duration{static_cast<std::int64_t>(least + bits % spread)};
}

// A candidate whose own vote is not on its disk yet has asked nobody. To stand again, with a later
// term to be written, would only make it ask later still: a slow disk would do that for ever, and
// depose by each of its terms who might have won meanwhile.
bool Raft::awaits_own_vote() const {
  return std::holds_alternative<Candidate>(volatile_.role) && volatile_.durability.of_hard_state();
}

// Thesis 4.2.2: who is removed by an entry that is not known to be committed may be needed to
// commit it, for nobody else may hold as much.
bool Raft::may_campaign() const {
  if (in_doubt() || awaits_own_vote()) return false;
  if (is_voter(configuration(), self())) return true;
  if (configuration_index() <= commit()) return false;
  return is_voter(meta_at(configuration_index().previous()).configuration, self());
}

}  // namespace plumbline::raft
