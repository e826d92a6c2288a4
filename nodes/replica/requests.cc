// Commands and reads: what is refused, what waits, and how each ends. A command whose fate is open
// ends with "unknown", never as a failure.

#include <algorithm>
#include <utility>

#include "nodes/raft/describe.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kAbandoned{
    "replica.abandoned", "no longer leads term {a}: the outcome of {b} commands is unknown"};
constexpr trace::Kind kAcknowledged{"replica.acknowledged",
                                    "acknowledges entry {a} (term {b}): revision {c}"};
const trace::Probe kReadWaitedForApply{"replica.read_waited_for_apply"};
const trace::Probe kCommandsAbandoned{"replica.commands_abandoned"};
const trace::Probe kOverwrittenProposal{"replica.proposal_overwritten",
                                        trace::Probe::Need::kOptional};
const trace::Probe kSessionRefused{"replica.session_refused", trace::Probe::Need::kOptional};

bool frees_space(const ReplicaOptions& options, BytesView command) {
  return options.frees_space ? options.frees_space(command) : map_command_frees_space(command);
}

}  // namespace

Ended ended_by(raft::Refusal why) {
  switch (why) {
    case raft::Refusal::kNone: return Ended::kUnknown;
    case raft::Refusal::kNotLeader: return Ended::kNotLeader;
    case raft::Refusal::kBackpressure: return Ended::kOverloaded;
    case raft::Refusal::kTransferring: return Ended::kTransferring;
    case raft::Refusal::kChangePending: return Ended::kChangePending;
    case raft::Refusal::kNoCommitInTerm: return Ended::kNotReady;
    case raft::Refusal::kInvalidChange: return Ended::kInvalid;
    case raft::Refusal::kNotCaughtUp: return Ended::kNotCaughtUp;
    case raft::Refusal::kMembersDiffer: return Ended::kMembersDiffer;
  }
  return Ended::kUnknown;
}

// Before its log is recovered a replica knows no leader.
Reply Group::not_leader() const {
  return {.how = Ended::kNotLeader, .leader = core_ ? leader_node() : NodeId()};
}

Reply Group::refused(raft::Refusal why) const {
  if (why == raft::Refusal::kNotLeader) return not_leader();
  return {.how = ended_by(why), .detail = raft::name_of(why)};
}

// Entries that others have made durable and this disk has not need memory, and space once the disk
// is full. But a slow disk must not hold up fast followers, so a lot may wait.
bool Group::disk_is_behind() const {
  const std::uint64_t lot = 2 * options_.log.segment_bytes;
  return log_.bytes_buffered() > std::max(options_.raft.uncommitted_bytes_max, lot);
}

// Hands leadership over, but not again and again: another member's disk may accept what this one
// refuses. A replica whose disk writes nothing does not vote for anybody either. REQUIRES: it
// leads.
void Group::make_way() {
  const Instant now = world_.clock.now();
  if (core_->leading()->transfer.to || now < make_way_again_at_) return;
  if (!core_->others_can_lead(!log_.waits_for_space() && !disk_is_behind())) return;
  make_way_again_at_ = now + options_.raft.election_timeout * kMakeWayEvery;
  drive(raft::TransferLeadership{});
}

// Without writes any member may lead.
void Group::disk_stays_full() {
  if (needs_space_) make_way();
}

Reply Group::no_space() {
  needs_space_ = true;
  return {.how = Ended::kNoSpace};
}

void Group::propose(Blob command, Done done) {
  std::vector<Proposal> one;
  one.push_back({std::move(command), std::move(done)});
  propose(std::move(one));
}

void Group::propose(std::vector<Proposal> commands) {
  std::vector<Proposal> admitted;
  for (Proposal& proposal : commands) admit(std::move(proposal), admitted);
  if (admitted.empty()) return;
  raft::Propose propose;
  for (Proposal& proposal : admitted) {
    propose.entries.push_back(
        {.term = {}, .kind = raft::EntryKind::kCommand, .payload = std::move(proposal.command)});
  }
  raft::Update update = step(propose);
  LogIndex index = update.accepted;
  for (Proposal& proposal : admitted) {
    if (index) {
      requests_.proposals[index] = {.term = core_->term(), .done = std::move(proposal.done)};
      index = index.next();
    } else {
      proposal.done(refused(update.refusal));
    }
  }
  carry_out(update);
}

// Ends the proposal if it must not enter the log.
void Group::admit(Proposal proposal, std::vector<Proposal>& admitted) {
  auto& [command, done] = proposal;
  if (auto why = machine_->refusal(command.view())) {
    return done({.how = Ended::kInvalid, .detail = std::move(*why)});
  }
  // Before anything that only keeps this replica from accepting it: the leader may have space.
  if (!core_ || core_->role() != raft::Role::kLeader) return done(not_leader());
  if (log_.is_full() && !(log_.has_space_for_deletes() && frees_space(options_, command.view()))) {
    return done(no_space());
  }
  if (log_is_long()) {
    snapshots_.wanted.set();
    return done({.how = Ended::kOverloaded});
  }
  if (requests_.proposals.size() + admitted.size() >= options_.open_proposals_max) {
    return done({.how = Ended::kOverloaded});
  }
  if (disk_is_behind()) {
    // Entries that are committed and not on this disk are on a quorum of the others. Otherwise the
    // others are as slow.
    if (core_->commit() > core_->durable_index()) make_way();
    return done({.how = Ended::kOverloaded});
  }
  admitted.push_back(std::move(proposal));
}

void Group::answer_proposal(const Applied& applied) {
  const auto found = requests_.proposals.find(applied.index);
  if (found == requests_.proposals.end()) return;
  Requests::Open proposal = std::move(found->second);
  requests_.proposals.erase(found);
  const Term term = applied.entry.term;
  if (proposal.term != term) {
    // Another leader's entry is committed in its place, so it never will be: definite.
    world_.trace.reached(kOverwrittenProposal);
    return proposal.done({.how = Ended::kNotCommitted});
  }
  limit_replay(applied.index);  // it was proposed after the start
  const machine::Answer& answer = applied.answer;
  if (answer.outcome == machine::Outcome::kSessionUnknown) world_.trace.reached(kSessionRefused);
  world_.trace.emit(kAcknowledged, applied.index.value, term.value, answer.revision.value);
  proposal.done({.answer = answer, .index = applied.index});
}

// A replica that no longer leads cannot know what becomes of its proposals: the new leader may hold
// them or not.
void Group::abandon_proposals() {
  abandon_changes();
  if (requests_.proposals.empty()) return;
  world_.trace.reached(kCommandsAbandoned);
  world_.trace.emit(kAbandoned, leading_.value, requests_.proposals.size());
  for (auto& [index, proposal] : std::exchange(requests_.proposals, {})) {
    proposal.done({.how = Ended::kUnknown});
  }
}

void Group::read(Bytes request, bool from_here, Done done, UniqueFunction<void()> begun) {
  begin_read({.request = std::move(request), .done = std::move(done), .begun = std::move(begun)},
             from_here);
}

void Group::catch_up(bool from_here, Done done) {
  begin_read({.request = std::nullopt, .done = std::move(done), .begun = {}}, from_here);
}

// By read index (thesis 6.4; R-raft-3): the core says up to where the state machine must have
// applied the log. A follower's core asks its leader.
void Group::begin_read(Requests::Read read, bool from_here) {
  if (!core_) return read.done({.how = Ended::kNotLeader});
  if (from_here && has_replayed()) return answer_read(std::move(read));
  if (from_here && replay_.until && replay_.until <= core_->commit()) {
    requests_.reads_at_index.emplace(replay_.until, std::move(read));
    return;
  }
  const std::uint64_t cookie = requests_.next_cookie++;
  requests_.reads[cookie] = std::move(read);
  drive(raft::ReadRequest{cookie});
}

void Group::finish_read_index(const raft::ReadResult& result) {
  const auto found = requests_.reads.find(result.cookie);
  if (found == requests_.reads.end()) return;
  Requests::Read read = std::move(found->second);
  requests_.reads.erase(found);
  if (!result.ok) return read.done(not_leader());
  limit_replay(result.index);
  if (result.index > applied_) {
    world_.trace.reached(kReadWaitedForApply);
    requests_.reads_at_index.emplace(result.index, std::move(read));
    return;
  }
  answer_read(std::move(read));
}

void Group::wait_until_applied(LogIndex index, Done done) {
  if (index <= applied_) return done({});
  requests_.waits.emplace(index, std::move(done));
}

void Group::answer_reads_up_to(LogIndex applied) {
  auto& waits = requests_.waits;
  while (!waits.empty() && waits.begin()->first <= applied) {
    waits.extract(waits.begin()).mapped()({});
  }
  auto& waiting = requests_.reads_at_index;
  while (!waiting.empty() && waiting.begin()->first <= applied) {
    Requests::Read read = std::move(waiting.begin()->second);
    waiting.erase(waiting.begin());
    answer_read(std::move(read));
  }
}

// The machine lives until it has answered, also when a leader's snapshot replaces it meanwhile.
void Group::answer_read(Requests::Read read) {
  if (!read.request) return read.done({});
  auto answered = [this, machine = machine_,
                   done = std::move(read.done)](Result<machine::Answer> answer) mutable {
    --reads_in_machine_;
    if (answer) return done({.answer = std::move(*answer)});
    machine_failed("cannot read from the state machine: ", answer.error(), core_->configuration());
  };
  ++reads_in_machine_;
  if (read.begun) read.begun();
  machine_->read(*read.request, std::move(answered));
}

}  // namespace plumbline::replica
