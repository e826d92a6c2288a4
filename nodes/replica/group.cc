#include "nodes/replica/group.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/fixed_scheduler.h"

namespace plumbline::replica {
namespace {

// The log is compacted only up to its last complete flush. If a flush on a full disk kept growing,
// it would take the reserve and all space that becomes free. The leader repeats the entries that
// are cut off here, or sends a snapshot.
void cut_to_backlog(raft::Entries& entries, const NodeLog& log, std::uint64_t bytes_max) {
  std::size_t kept = 0;
  for (std::uint64_t bytes = log.backlog_bytes(); kept < entries.size() && bytes < bytes_max;)
    bytes += entries[kept++].payload.size();
  entries.truncate(kept);
}

}  // namespace

std::string Group::snapshot_directory(GroupId group) {
  const std::string first = "snapshots";
  return group == GroupId(1) ? first : first + "-" + std::to_string(group.value);
}

Group::Group(World& world, NodeLog& log, Deadlines& deadlines, ReplicaOptions options,
             Scheduler* scheduler)
    : world_(world),
      log_(log),
      deadlines_(deadlines),
      options_(with_bounded_log(std::move(options))),
      fixed_(scheduler == nullptr ? std::make_unique<FixedScheduler>(*this, world, log) : nullptr),
      scheduler_(scheduler == nullptr ? *fixed_ : *scheduler),
      machine_(options_.make_machine()) {}

Group::~Group() = default;

void Group::propose(Blob command, Done done) {
  std::vector<Proposal> one;
  one.push_back({std::move(command), std::move(done)});
  propose(std::move(one));
}

std::uint64_t Group::reserve_bytes() const {
  const std::uint64_t needed = std::max(snapshot_bytes(), machine_->compaction_bytes());
  if (options_.rewritten_bytes_max == 0) return needed;
  return std::max(needed, std::min(machine_->bytes(), options_.rewritten_bytes_max));
}

// Groups that write a lot take their snapshots before that.
std::uint64_t Group::shared_log_bytes_max() const {
  const std::uint64_t by_snapshots =
      options_.snapshot_log_bytes == 0 ? UINT64_MAX : 4 * options_.snapshot_log_bytes;
  return options_.log_bytes_max == 0 ? by_snapshots
                                     : std::min(by_snapshots, options_.log_bytes_max / 2);
}

std::uint32_t Group::protocol() const {
  return core_ ? core_->configuration_at(core_->commit()).protocol : raft::kFirstProtocol;
}

// Only a majority that has gone back in time elects such a leader.
void Group::halt_contradicted() {
  if (options_.advised) options_.advised({Advice::Action::kStartEmpty, world_.self});
  world_.tasks.halt(
      "the leader of group " + std::to_string(options_.group.value) +
      " contradicts entries that are committed here, up to entry " +
      std::to_string(core_->commit().value) +
      ", so this data directory may have the last copy of acknowledged writes. Keep it: `plumbd "
      "inspect` shows what it has, and `plumbd recover` makes a separate store of it. On an empty "
      "directory the node returns without these writes");
}

raft::Update Group::step(const raft::Event& event) {
  if (stopped_) return {.refusal = raft::Refusal::kNotLeader};
  ++steps_;
  const auto run = [&] { return core_->step(world_.clock.now(), event, world_.trace); };
  const bool may_cut = repairs_.is_running() && std::holds_alternative<raft::SnapshotTaken>(event);
  return may_cut ? repairs_.step_and_keep(run) : run();
}

void Group::drive(const raft::Event& event) {
  raft::Update update = step(event);
  carry_out(update);
  if (leading_ && !identity()) propose_identity();
  replay_.ask_for_limit();
}

bool Group::receive(NodeId from, PeerMessage&& got) {
  const ReplicaId sender =
      std::visit([](const auto& message) { return message.from; }, got.message);
  const Kinship kinship = judge(*core_, identity_.origin.identity, got);
  if (kinship == Kinship::kUnproven || kinship == Kinship::kOther) {
    refuse(from, sender, got, kinship);
    return true;
  }
  if (!is_from(from, sender)) return false;
  if (kinship == Kinship::kTeaches) learn_identity(got.identity);
  contacts_.heard_at[sender] = world_.clock.now();
  if (!got.identity) identity_.unaware[sender] = leading_;
  if (auto* const message = std::get_if<raft::Message>(&got.message)) {
    log_.note_peer(from, got.disk_full);
    log_.note_peers_log(from, got.log_waits);
    watch_lag(got.applied);
    requests_.note_room(sender, got.room);
    if ((log_.is_full() || backlog_exceeds_space()) && !message->entries.empty()) {
      // A machine in memory applies entries that are not durable here, so reads gain from more.
      const std::uint64_t segment = options_.log.segment_bytes;
      const auto lot = std::max<std::uint64_t>(options_.raft.inflight_bytes_max, 2 * segment);
      cut_to_backlog(message->entries, log_, machine_->durable() ? segment : lot);
      if (message->entries.empty()) return true;
    }
    // A snapshot's message comes with its state, and not by itself.
    if (message->kind != raft::MessageKind::kSnapshot) receive(std::move(*message), got.applied);
  } else if (auto* const chunk = std::get_if<SnapshotChunk>(&got.message)) {
    if (snapshots_.inbox() && chunk->to == options_.self) {
      snapshots_.inbox()->arrived(std::move(*chunk));
    }
  } else if (const auto* const ack = std::get_if<SnapshotAck>(&got.message)) {
    repairs_.note_ack(*ack);
    if (snapshots_.outbox() && ack->to == options_.self) snapshots_.outbox()->acknowledged(*ack);
  }
  return true;
}

void Group::receive(raft::Message message, LogIndex applied) {
  if (message.kind != raft::MessageKind::kAppendReply || !repairs_.is_running())
    return drive(raft::Receive{std::move(message)});
  drive(raft::Receive{message});
  repairs_.note_reply(message, applied);
}

// A member sends from the node that the configuration lists. A replica that it does not list may
// belong to a configuration that has not arrived here yet, or no longer; the core judges its
// messages. Its node is remembered, because a former member must be told that it has left.
bool Group::is_from(NodeId from, ReplicaId replica) {
  const NodeId listed = raft::node_of(core_->configuration(), replica);
  if (listed && listed != from) return false;
  contacts_.seen_at[replica] = from;
  return true;
}

std::optional<NodeId> Group::node_of(ReplicaId replica) const {
  if (const NodeId listed = raft::node_of(core_->configuration(), replica)) return listed;
  const auto seen = contacts_.seen_at.find(replica);
  return seen == contacts_.seen_at.end() ? std::nullopt : std::optional(seen->second);
}

// The one place where the order of an update's effects is written down. Messages that promise
// nothing leave first, so that a leader's followers work while its own disk does; the others wait
// for their ticket.
void Group::carry_out(raft::Update& update) {
  if (stopped_) return;
  scheduler_.begin_update(update);
  if (update.contradicted) return halt_contradicted();
  for (raft::Outgoing& outgoing : update.messages) {
    if (outgoing.after <= synced_) {
      send(outgoing.message);
    } else {
      held_.hold(std::move(outgoing));
    }
  }
  if (update.persist) write_down(*update.persist);
  write_identity();
  for (const raft::ReadResult& result : update.reads) requests_.finish_read_index(result);
  if (core_->commit() > applied_) scheduler_.wake_applier();
  if (leading_ && (core_->role() != raft::Role::kLeader || core_->term() != leading_)) {
    requests_.abandon_proposals();
  }
  const Term led =
      std::exchange(leading_, core_->role() == raft::Role::kLeader ? core_->term() : Term());
  if (leading_ != led) requests_.leadership_changed();
  requests_.answer_transfers();
  if (!damage_.empty() && !core_->in_doubt()) tell_repair();
  scheduler_.end_update();
}

void Group::tell_repair() {
  damage_.clear();
  notice("is repaired: a leader has sent the data that was lost", Notice::Level::kInfo);
}

void Group::write_down(const raft::Persist& persist) {
  if (persist.hard_state) append(record_of(options_.group, *persist.hard_state));
  if (persist.base) {
    append(record_of(options_.group, *persist.base, persist.keep_tail, identity_.origin));
  }
  LogIndex index = persist.first;
  for (const raft::Entry& entry : persist.entries) {
    append(record_of(options_.group, index, entry));
    index = index.next();
  }
  written_ = persist.ticket;
  log_.sync();
}

void Group::flush_begins() {
  flushing_ = written_;
  if (identity_.stage == Identity::Stage::kWritten) identity_.stage = Identity::Stage::kFlushing;
}

void Group::flushed() {
  PLUMB_ASSERT(synced_ <= flushing_);
  PLUMB_ASSERT(flushing_ <= written_);
  synced_ = flushing_;
  if (identity_.stage == Identity::Stage::kFlushing) {
    identity_.stage = Identity::Stage::kDurable;
    scheduler_.wake_applier();
  }
  for (const raft::Message& message : held_.release(synced_)) send(message);
  drive(raft::Synced{synced_});
}

void Group::connection_closed(NodeId peer) {
  if (options_.raft.grace() == Duration()) return;
  raft::Voters there;
  if (const raft::Leader* const leader = core_->leading()) {
    for (const raft::Progress& follower : leader->peers) {
      if (node_of(follower.id) == peer) there.push_back(follower.id);
    }
  } else if (core_->leader() && leader_node() == peer) {
    there.push_back(core_->leader());
  }
  for (const ReplicaId replica : there) drive(raft::Disconnected{replica});
}

void Group::deadline_reached() {
  if (core_->next_deadline() <= world_.clock.now()) return drive(raft::DeadlineReached{});
  set_deadline();
}

void Group::append(const log::Record& record) {
  if (!stopped_) scheduler_.write_record(record);
}

void Group::send(const raft::Message& message) {
  if (stopped_ || (message.kind == raft::MessageKind::kSnapshot && repairs_.take_over(message)))
    return;
  scheduler_.send_message(message);
}

void Group::transmit(const raft::Message& message, std::uint64_t life) {
  const std::optional<NodeId> to = node_of(message.to);
  if (!to) return;
  Bytes bytes = repairs_.fit_to_link(
      message.to, encode(options_.group, message, identity_.origin.identity, life, applied_));
  world_.transport.send(
      *to, {name_of(message.kind), message.term.value, message.index.value},
      with_room(with_disk_full(std::move(bytes), log_.is_full(), log_.waits_for_space()),
                requests_.report_room()));
}

void Group::send(const SnapshotChunk& chunk) {
  const std::optional<NodeId> to = node_of(chunk.to);
  if (!to) return;
  world_.transport.send(
      *to, {kSnapshotChunkName, chunk.content.index.value, chunk.offset},
      repairs_.fit_to_link(chunk.to, encode(options_.group, chunk, identity_.origin.identity)));
}

void Group::send(const SnapshotAck& ack) {
  const std::optional<NodeId> to = node_of(ack.to);
  if (!to) return;
  world_.transport.send(*to, {kSnapshotAckName, ack.transfer, ack.received},
                        encode(options_.group, ack, identity_.origin.identity));
}

}  // namespace plumbline::replica
