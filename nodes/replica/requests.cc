#include "nodes/replica/requests.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/replica/group.h"
#include "nodes/replica/headroom.h"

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
const trace::Probe kReadDropped{"replica.read_dropped", trace::Probe::Need::kOptional};
const trace::Probe kSessionRefused{"replica.session_refused", trace::Probe::Need::kOptional};

// Election time-outs between two attempts to hand over leadership because of this node's disk.
constexpr int kMakeWayEvery = 10;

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

Requests::Requests(Group& group, World& world, NodeLog& log)
    : group_(group),
      world_(world),
      log_(log),
      options_(group.options()),
      headroom_(std::make_unique<Headroom>(group, world, log)) {}

Requests::~Requests() = default;

const raft::Raft& Requests::core() const { return *group_.core(); }

// Before its log is recovered a replica knows no leader.
Reply Requests::not_leader() const {
  return {.how = Ended::kNotLeader,
          .leader = group_.core() != nullptr ? group_.leader_node() : NodeId()};
}

Reply Requests::refused(raft::Refusal why) const {
  if (why == raft::Refusal::kNotLeader) return not_leader();
  return {.how = ended_by(why), .detail = raft::name_of(why)};
}

// Entries that others have made durable and this disk has not need memory, and space once the disk
// is full. But a slow disk must not hold up fast followers, so a lot may wait.
bool Requests::disk_is_behind() const {
  const std::uint64_t lot = 2 * options_.log.segment_bytes;
  return log_.bytes_buffered() > std::max(options_.raft.uncommitted_bytes_max, lot) ||
         log_.backlog_exceeds_space();
}

// Entries that are committed and not on this disk are on a quorum of the others. Otherwise the
// others are as slow. In a burst of writes, any disk is the last one for a moment, and a new leader
// would only have all clients connect again. So the disk gets as long as a silent leader.
bool Requests::disk_stays_behind() {
  auto& [entry, since] = lag_of_disk_;
  const Instant now = world_.clock.now();
  if (core().durable_index() >= entry) lag_of_disk_ = {core().commit(), now};
  return core().durable_index() < entry &&
         now - since >= options_.raft.election_timeout + options_.raft.grace();
}

// Hands leadership over, but not again and again: another member's disk may accept what this one
// refuses. A replica whose disk writes nothing does not vote for anybody either. REQUIRES: it
// leads.
void Requests::make_way() {
  const Instant now = world_.clock.now();
  if (core().leading()->transfer.to || now < make_way_again_at_) return;
  const bool votes = !log_.waits_for_space() && !disk_is_behind();
  if (!core().others_can_lead(votes) || !can_quorum_store_votes(votes)) return;
  make_way_again_at_ = now + options_.raft.election_timeout * kMakeWayEvery;
  group_.drive(raft::TransferLeadership{});
}

// Otherwise the group would be left without a leader, and so without reads.
bool Requests::can_quorum_store_votes(bool with_own_vote) const {
  const raft::Configuration& members = core().configuration();
  // Disks often fill up together, and a vote would wait behind the entry that does not fit.
  const LogIndex needed = log_.is_full() ? core().last_index() : LogIndex();
  raft::Voters able;
  if (with_own_vote && core().durable_index() >= needed) able.push_back(options_.self);
  for (const raft::Progress& peer : core().leading()->peers) {
    const bool waits = log_.does_peer_wait(raft::node_of(members, peer.id));
    if (!peer.silent && !waits && peer.match >= needed) able.push_back(peer.id);
  }
  return raft::is_quorum(members, able);
}

// Without writes any member may lead. If no quorum has space, another leader would refuse the same
// writes, and each election would only interrupt reads and deletes.
void Requests::disk_stays_full() {
  if (group_.repairs().has_filled_disk()) return;
  if (needs_space_ && !(log_.has_space_for_deletes() && quorum_lacks_space())) make_way();
}

void Requests::leadership_changed() {
  needs_space_ = false;
  // The leader before may have had a full disk, too.
  if (log_.is_full())
    make_way_again_at_ = world_.clock.now() + options_.raft.election_timeout * kMakeWayEvery;
}

std::optional<LogIndex> Requests::reach_of_full_members() const {
  if (group_.core() == nullptr || core().leading() == nullptr) return std::nullopt;
  std::optional<LogIndex> reach;
  if (log_.is_full()) reach = core().durable_index();
  for (const raft::Progress& peer : core().leading()->peers) {
    if (!peer.silent && log_.is_peer_full(raft::node_of(core().configuration(), peer.id)))
      reach = std::max(reach.value_or(LogIndex()), peer.match);
  }
  return reach;
}

bool Requests::needs_full_follower() const { return lacks_quorum_with_space(/*has_space=*/true); }

bool Requests::quorum_lacks_space() const { return lacks_quorum_with_space(!log_.is_full()); }

// `has_space`: this replica counts as one with space.
bool Requests::lacks_quorum_with_space(bool has_space) const {
  if ((has_space && !log_.has_full_peer()) || group_.core() == nullptr ||
      core().leading() == nullptr) {
    return false;
  }
  const raft::Configuration& members = core().configuration();
  raft::Voters answering{options_.self};
  raft::Voters with_space;
  if (has_space) with_space.push_back(options_.self);
  for (const raft::Progress& peer : core().leading()->peers) {
    if (peer.silent || peer.in_doubt) continue;
    answering.push_back(peer.id);
    if (!log_.is_peer_full(raft::node_of(members, peer.id))) with_space.push_back(peer.id);
  }
  return raft::is_quorum(members, answering) && !raft::is_quorum(members, with_space);
}

Reply Requests::no_space() {
  needs_space_ = true;
  return {.how = Ended::kNoSpace};
}

void Requests::propose(std::vector<Proposal> commands) {
  std::vector<Proposal> admitted;
  std::optional<bool> has_plenty;  // the same for all these commands
  for (Proposal& proposal : commands) {
    const std::size_t before = admitted.size();
    admit(std::move(proposal), admitted);
    if (admitted.size() == before || !has_scale()) continue;
    if (!has_plenty) has_plenty = headroom_->has_plenty();
    if (*has_plenty) continue;
    if (headroom_->demand_of(admitted.back().command.view()) == machine::Demand::kNone) continue;
    to_weigh_.emplace_back(core().term(), std::move(admitted.back()));
    admitted.pop_back();
    if (!std::exchange(is_weighing_, true))
      world_.tasks.spawn("weigh", [this](Yield& yield) { weigh_waiting(yield); });
  }
  // The leader keeps its own measurement fresh, as followers do with their messages.
  if (!admitted.empty() && has_scale()) headroom_->report();
  append(std::move(admitted));
}

bool Requests::has_scale() const { return group_.state().scale() != nullptr; }

void Requests::weigh_waiting(Yield& yield) {
  while (!to_weigh_.empty()) {
    auto [term, proposal] = std::move(to_weigh_.front());
    to_weigh_.pop_front();
    Reply reply = term == core().term() ? weigh(yield, proposal.command.view()) : not_leader();
    if (reply.how == Ended::kDone) {
      propose_weighed(std::move(proposal));
    } else {
      proposal.done(std::move(reply));
    }
  }
  is_weighing_ = false;
}

Reply Requests::weigh(Yield& yield, BytesView command) {
  if (core().leading() == nullptr) return not_leader();
  // admit() refuses all commands of an exhausted leader.
  if (!has_scale() || !takes_deletes() || headroom_->has_plenty()) return {};
  const machine::Demand demand = headroom_->demand_of(command);
  if (demand == machine::Demand::kNone) return {};
  Reply reply = headroom_->admit(yield, command, demand);
  if (reply.how == Ended::kNoSpace && core().leading() != nullptr && headroom_->is_bottleneck())
    make_way();
  return reply;
}

void Requests::propose_weighed(Proposal proposal) {
  std::vector<Proposal> admitted;
  admit(std::move(proposal), admitted);
  append(std::move(admitted));
}

std::uint64_t Requests::charged_bytes() const { return headroom_->charged_bytes(); }

std::optional<DiskRoom> Requests::report_room() {
  return core().leading() == nullptr && has_scale() ? headroom_->report() : std::nullopt;
}

void Requests::note_room(ReplicaId from, std::optional<DiskRoom> room) {
  headroom_->note_report(from, room);
}

bool Requests::have_all_reported_room() const { return headroom_->have_all_reported(); }

void Requests::append(std::vector<Proposal> admitted) {
  if (admitted.empty()) return;
  raft::Propose propose;
  for (Proposal& proposal : admitted) {
    propose.entries.push_back(
        {.term = {}, .kind = raft::EntryKind::kCommand, .payload = std::move(proposal.command)});
  }
  raft::Update update = group_.step(propose);
  LogIndex index = update.accepted;
  for (Proposal& proposal : admitted) {
    if (index) {
      proposals_[index] = {.term = core().term(), .done = std::move(proposal.done)};
      index = index.next();
    } else {
      proposal.done(refused(update.refusal));
    }
  }
  group_.carry_out(update);
}

// Ends the proposal if it must not enter the log.
void Requests::admit(Proposal proposal, std::vector<Proposal>& admitted) {
  auto& [command, done] = proposal;
  if (auto why = group_.machine()->refusal(command.view())) {
    return done({.how = Ended::kInvalid, .detail = std::move(*why)});
  }
  // Before anything that only keeps this replica from accepting it: the leader may have space.
  if (group_.core() == nullptr || core().role() != raft::Role::kLeader) return done(not_leader());
  if (group_.slows_writers() && !frees_space(options_, command.view()) &&
      !group_.repairs().admit(command.size())) {
    return done({.how = Ended::kOverloaded});
  }
  if (log_.is_full() && !(log_.has_space_for_deletes() && frees_space(options_, command.view()))) {
    return done(no_space());
  }
  if (needs_full_follower() && !frees_space(options_, command.view())) {
    return done({.how = Ended::kNoSpace});
  }
  if (group_.log_is_long()) {
    group_.snapshots().wake();
    return done({.how = Ended::kOverloaded});
  }
  if (waiting_commands() + admitted.size() >= options_.open_proposals_max) {
    return done({.how = Ended::kOverloaded});
  }
  if (disk_is_behind()) {
    if (disk_stays_behind()) make_way();
    return done({.how = Ended::kOverloaded});
  }
  admitted.push_back(std::move(proposal));
}

void Requests::answer_proposal(const Applied& applied) {
  const auto found = proposals_.find(applied.index);
  if (found == proposals_.end()) return;
  Open proposal = std::move(found->second);
  proposals_.erase(found);
  const Term term = applied.entry.term;
  if (proposal.term != term) {
    // Another leader's entry is committed in its place, so it never will be: definite.
    world_.trace.reached(kOverwrittenProposal);
    return proposal.done({.how = Ended::kNotCommitted});
  }
  group_.replay().limit(applied.index);  // it was proposed after the start
  const machine::Answer& answer = applied.answer;
  if (answer.outcome == machine::Outcome::kSessionUnknown) world_.trace.reached(kSessionRefused);
  world_.trace.emit(kAcknowledged, applied.index.value, term.value, answer.revision.value);
  proposal.done({.answer = answer, .index = applied.index});
}

// A replica that no longer leads cannot know what becomes of its proposals: the new leader may hold
// them or not.
void Requests::abandon_proposals() {
  abandon_changes();
  if (proposals_.empty()) return;
  world_.trace.reached(kCommandsAbandoned);
  world_.trace.emit(kAbandoned, group_.leading_term().value, proposals_.size());
  for (auto& [index, proposal] : std::exchange(proposals_, {})) {
    proposal.done({.how = Ended::kUnknown});
  }
}

// By read index (thesis 6.4; R-raft-3): the core says up to where the state machine must have
// applied the log. A follower's core asks its leader.
void Requests::begin_read(Read read, bool from_here) {
  if (group_.core() == nullptr) return read.done({.how = Ended::kNotLeader});
  const LogIndex replayed_at = group_.replay().until();
  if (from_here && group_.has_replayed()) return answer_read(std::move(read));
  if (from_here && replayed_at && replayed_at <= core().commit()) {
    reads_at_index_.emplace(replayed_at, std::move(read));
    return;
  }
  const std::uint64_t cookie = next_cookie_++;
  reads_[cookie] = std::move(read);
  group_.drive(raft::ReadRequest{cookie});
}

void Requests::finish_read_index(const raft::ReadResult& result) {
  const auto found = reads_.find(result.cookie);
  if (found == reads_.end()) return;
  Read read = std::move(found->second);
  reads_.erase(found);
  if (!result.ok) return read.done(not_leader());
  group_.replay().limit(result.index);
  if (read.wants_only_index) return read.done({.index = result.index});
  if (result.index > group_.applied()) {
    world_.trace.reached(kReadWaitedForApply);
    reads_at_index_.emplace(result.index, std::move(read));
    return;
  }
  answer_read(std::move(read));
}

void Requests::wait_until_applied(LogIndex index, Done done) {
  if (index <= group_.applied()) return done({});
  waits_.emplace(index, std::move(done));
}

void Requests::answer_reads_up_to(LogIndex applied) {
  while (!waits_.empty() && waits_.begin()->first <= applied) {
    waits_.extract(waits_.begin()).mapped()({});
  }
  auto& waiting = reads_at_index_;
  while (!waiting.empty() && waiting.begin()->first <= applied) {
    Read read = std::move(waiting.begin()->second);
    waiting.erase(waiting.begin());
    answer_read(std::move(read));
  }
}

// The machine lives until it has answered, also when a leader's snapshot replaces it meanwhile.
void Requests::answer_read(Read read) {
  if (!read.request) return read.done({});
  auto answered = [this, machine = group_.machine(),
                   done = std::move(read.done)](Result<machine::Answer> answer) mutable {
    --reads_in_machine_;
    if (answer) return done({.answer = std::move(*answer)});
    if (is_abandoned(answer.error())) {
      world_.trace.reached(kReadDropped);
      return done({.how = Ended::kUnknown});
    }
    group_.machine_failed("cannot read from the state machine: ", answer.error(),
                          core().configuration());
  };
  ++reads_in_machine_;
  if (read.begun) read.begun();
  group_.machine()->read_for_client(*read.request, read.cancellation, std::move(answered));
}

void Requests::change_members(const raft::ChangeMembers& change, Done done) {
  if (group_.core() == nullptr) return done(not_leader());
  if (log_.waits_for_space() && core().role() == raft::Role::kLeader) return done(no_space());
  raft::Update update = group_.step(change);
  if (update.accepted) {
    changes_.push_back({.index = update.accepted, .done = std::move(done)});
  } else {
    done(refused(update.refusal));
  }
  group_.carry_out(update);
}

void Requests::answer_changes(LogIndex applied) {
  for (Change& change : std::exchange(changes_, {})) {
    if (change.index > applied) {
      changes_.push_back(std::move(change));
    } else {
      change.done({.how = Ended::kDone});
    }
  }
}

// A leader that removes itself gives up its term when that change is committed. Of other changes a
// deposed leader does not know whether they were made.
void Requests::abandon_changes() {
  const LogIndex commit = core().commit();
  for (Change& change : std::exchange(changes_, {})) {
    // Within its term, the log has only its own entries, also those that a snapshot has replaced.
    const bool committed =
        change.index <= commit && (core().term() == group_.leading_term() ||
                                   (change.index > core().base().index &&
                                    core().term_at(change.index) == group_.leading_term()));
    const bool made = committed && !core().meta_at(commit).configuration.joint();
    change.done({.how = made ? Ended::kDone : Ended::kUnknown});
  }
}

void Requests::transfer_leadership(ReplicaId to, Done done) {
  if (group_.core() == nullptr) return done(not_leader());
  raft::Update update = group_.step(raft::TransferLeadership{to});
  if (update.refusal == raft::Refusal::kNone) {
    transfers_.push_back(std::move(done));
  } else {
    done(refused(update.refusal));
  }
  group_.carry_out(update);
}

// The transfer has ended when this replica leads no more, or no longer hands over.
void Requests::answer_transfers() {
  const raft::Leader* const leader = core().leading();
  if (transfers_.empty() || (leader != nullptr && leader->transfer.to)) return;
  const Ended how = leader == nullptr ? Ended::kDone : Ended::kNotCaughtUp;
  for (Done& done : std::exchange(transfers_, {})) {
    done({.how = how, .leader = group_.leader_node()});
  }
}

void Requests::end_all() {
  abandon_proposals();
  for (auto& [cookie, read] : std::exchange(reads_, {})) read.done({.how = Ended::kNotLeader});
  for (auto& [index, read] : std::exchange(reads_at_index_, {}))
    read.done({.how = Ended::kNotLeader});
  for (auto& [index, done] : std::exchange(waits_, {})) done({.how = Ended::kUnknown});
  for (Done& done : std::exchange(transfers_, {})) done({.how = Ended::kUnknown});
}

}  // namespace plumbline::replica
