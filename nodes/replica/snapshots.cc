#include "nodes/replica/snapshots.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/replica/group.h"
#include "nodes/replica/snapshot_file.h"
#include "nodes/replica/snapshot_meta.h"
#include "nodes/world/space.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kTaken{"replica.snapshot_written",
                             "has written the snapshot at entry {a}: {b} bytes"};
constexpr trace::Kind kGivenUp{
    "replica.snapshot_given_up",
    "stops writing the snapshot at entry {a} (error code {b}; 0: replaced by a leader's snapshot)"};
const trace::Probe kTakes{"replica.snapshot_written", trace::Probe::Need::kOptional};
const trace::Probe kOvertakenByLeaders{"replica.snapshot_overtaken_by_leaders",
                                       trace::Probe::Need::kOptional};
const trace::Probe kChangedMeanwhile{"replica.applied_while_snapshot_written",
                                     trace::Probe::Need::kOptional};
const trace::Probe kSpoilt{"replica.snapshot_written_unreadable", trace::Probe::Need::kAfterDamage};
constexpr Duration kLookAtInboxEvery = milliseconds(5);
// After one that could not be written, for lack of space or because the disk damaged it.
constexpr Duration kTryAgainAfter = seconds(1);
constexpr Duration kTryForSpaceEvery = milliseconds(100);
// What an entry that is synced alone takes of the log, without its payload.
constexpr std::uint64_t kEntryBytesAlone = 1024;
// A larger snapshot could delay the end of a node beyond its time limit.
constexpr std::uint64_t kSavedAtStopMax = 64 << 20;

// The next chunk of a snapshot's file.
Result<Bytes> read_chunk(Yield& yield, machine::Capture& capture, std::uint64_t offset) {
  const std::uint64_t whole = std::min(capture.bytes() - offset, log::kSnapshotChunkBytes);
  Bytes chunk;
  while (chunk.size() < whole) {
    Result<Bytes> more = capture.read(yield, offset + chunk.size(), whole - chunk.size());
    if (!more || more->size() == whole) return more;
    chunk += *more;
  }
  return chunk;
}

// Such a member takes no snapshot. With a compacted log it would look like a restored backup, and
// would vote even if its peers knew that its disk was emptied.
bool is_empty_founder(const Group& group) {
  return group.applied() <= LogIndex(1) && !group.core()->snapshot().index;
}

// A full log waits for a snapshot, but a state in memory may have outgrown the space for its file.
// That must not hold up an election or a change of members, which can bring a larger disk.
bool must_log_before_snapshot(const Group& group) {
  const raft::Raft& core = *group.core();
  return !group.state().durable() && (!core.leader() || core.configuration_index() > core.commit());
}

}  // namespace

// An eighth may stay before a snapshot, or a quarter while a follower needs it, and an eighth may
// wait to be committed. A quarter is written until the next snapshot begins, and the rest is for
// entries that arrive while that is written.
ReplicaOptions with_bounded_log(ReplicaOptions options) {
  const std::uint64_t share = options.log_bytes_max / 8;
  if (share == 0) return options;
  raft::Options& raft = options.raft;
  raft.trailing_bytes_max = std::min(raft.trailing_bytes_max, share);
  raft.trailing_entries = std::min(raft.trailing_entries, share / kEntryBytesAlone);
  raft.catch_up_bytes_max = std::min(raft.catch_up_bytes_max, 2 * share);
  raft.catch_up_entries = std::min(raft.catch_up_entries, 2 * share / kEntryBytesAlone);
  raft.uncommitted_bytes_max = std::min(raft.uncommitted_bytes_max, share);
  return options;
}

Snapshots::Snapshots(Group& group, World& world, NodeLog& log)
    : group_(group),
      world_(world),
      log_(log),
      options_(group.options()),
      store_(world.disk, world.trace, Group::snapshot_directory(options_.group),
             options_.log.identity) {}

const raft::Raft& Snapshots::core() const { return *group_.core(); }

Status Snapshots::open(Yield& yield) {
  Status opened = store_.open(yield);
  while (!opened && opened.error().code == Errc::kNoSpace) {
    log_.wait_to_begin(yield);
    opened = store_.open(yield);
  }
  return opened;
}

void Snapshots::start() {
  world_.tasks.spawn("snapshot", [this](Yield& yield) { snapshot_loop(yield); });
}

void Snapshots::renew() {
  renew_ = true;
  wake();
}

// The size of payloads does not tell the size of the log: on the disk each sync begins a sector.
bool Snapshots::is_due() const {
  const std::uint64_t entries =
      group_.applied().value - std::min(core().snapshot().index, group_.applied()).value;
  const bool bytes_due =
      options_.snapshot_log_bytes != 0 && applied_bytes_ >= options_.snapshot_log_bytes;
  const bool entries_due =
      options_.snapshot_log_entries != 0 && entries >= options_.snapshot_log_entries;
  const std::uint64_t segments = log_.segments_created() - segments_;
  const bool log_due = options_.log_bytes_max != 0 &&
                       segments * options_.log.segment_bytes >= options_.log_bytes_max / 4;
  const bool stop_due = core().snapshot().index < for_stop_;
  return entries > 0 && (bytes_due || entries_due || log_due || stop_due || group_.log_is_long() ||
                         for_space_ || for_segment_);
}

bool Snapshots::save_machine() {
  if (!group_.machine()->durable() || log_.is_full() || group_.snapshot_bytes() > kSavedAtStopMax)
    return true;
  if (is_empty_founder(group_)) return true;
  if (!for_stop_) {
    if (group_.applied() > core().commit()) return true;  // its files are ahead of the log
    for_stop_ = group_.applied();
    wake();
  }
  return core().snapshot().index >= for_stop_;
}

void Snapshots::snapshot_loop(Yield& yield) {
  for (bool uses_reserve = false;;) {
    wanted_.wait(yield);
    wanted_.clear();
    // The trailing entries alone can keep the log at its limit. No entry would then be accepted, so
    // no further snapshot would become due.
    if (group_.log_is_long() && !is_due()) leave_oldest_segment();
    const bool renews = !is_due() && std::exchange(renew_, false);
    const Status taken = is_due() || renews ? take_snapshot(yield) : Status();
    const bool had_reserve = std::exchange(uses_reserve, false);
    if (taken || had_reserve) for_space_ = false;
    if (taken) continue;
    if (is_discarded_) return;
    const Errc code = taken.error().code;
    if (code != Errc::kNoSpace && code != Errc::kCorrupt) {
      return world_.tasks.halt("cannot write a snapshot: " + taken.error().message());
    }
    // Parts of other snapshots, arriving or left over, must not keep this one from being written.
    if (code == Errc::kNoSpace) {
      const auto removed = store_.remove_partial(yield);
      if (!removed)
        return world_.tasks.halt("cannot remove incomplete snapshots: " +
                                 removed.error().message());
      inbox_->partial_removed();
      if (log_.is_full()) drop_checkpoint();
      // A follower waits for this one. The log must not take its reserve back before the next
      // attempt.
      if (renews && !log_.is_full()) uses_reserve = for_space_ = renew_ = true;
      log_.want_space();
      if (log_.waits_for_space() && must_log_before_snapshot(group_)) for_space_ = false;
    }
    // The core was not told of a snapshot that cannot be read again: nothing rests on it yet.
    if (code == Errc::kCorrupt) {
      world_.trace.reached(kSpoilt);
      renew_ = true;
    }
    const Duration pause = for_space_ ? kTryForSpaceEvery : kTryAgainAfter;
    world_.tasks.sleep_until(yield, world_.clock.now() + pause);
    wake();
  }
}

Status Snapshots::take_snapshot(Yield& yield) {
  std::optional<fiber::Lock> lock(std::in_place, group_.applying(), yield);
  // A leader's snapshot is about to replace this state; or the machine's own files hold more than
  // the log, whose end was lost.
  if (group_.applied() < core().base().index || group_.applied() > core().commit()) return {};
  if (is_empty_founder(group_)) return {};
  Taken taken{.meta = core().meta_at(group_.applied()),
              .digest = group_.machine()->digest(),
              .applied_bytes = applied_bytes_,
              .segments = log_.segments_created(),
              .replacements = replacements_,
              .machine = group_.machine()};
  auto capture = taken.machine->capture_beside(yield, [&lock] { lock.reset(); });
  lock.reset();
  if (!capture && capture.error().code == Errc::kCorrupt) {
    group_.machine_failed("cannot capture the state: ", capture.error(), core().configuration());
    return {};
  }
  if (!capture) return capture.error();
  taken.capture = std::move(*capture);
  const std::uint64_t bytes = taken.capture->bytes();
  const Result<bool> kept =
      taken.capture->is_checkpoint() ? keep_checkpoint(yield, taken) : write_file(yield, taken);
  if (!kept) return kept.error();
  if (!*kept) return {};
  if (group_.applied() > taken.meta.index) world_.trace.reached(kChangedMeanwhile);
  world_.trace.reached(kTakes);
  world_.trace.emit(kTaken, taken.meta.index.value, bytes);
  former_ = nullptr;
  applied_bytes_ -= taken.applied_bytes;
  segments_ = taken.segments;
  last_bytes_ = bytes;
  const bool for_segment =
      std::exchange(for_segment_, false) || marks::unusual("snapshot.no_trailing_entries");
  const bool for_space = log_.is_full() && !keeps_log_for_transfer();
  group_.drive(
      raft::SnapshotTaken{.meta = taken.meta, .keep_trailing = !for_space && !for_segment});
  return {};
}

// False when a leader's snapshot has replaced the state meanwhile: then nothing may rest on this
// one.
Result<bool> Snapshots::write_file(Yield& yield, Taken& taken) {
  const raft::SnapshotMeta& meta = taken.meta;
  const log::SnapshotHeader header{
      .id = {meta.index, meta.term},
      .meta = encode(StoredMeta{.configuration = meta.configuration,
                                .configuration_index = meta.configuration_index,
                                .digest = taken.digest}),
      .bytes = taken.capture->bytes()};
  // A full node tries again and again, and must not take all space each time.
  if (log_.is_full() && !check_space(yield, world_.disk, header.bytes)) return Errc::kNoSpace;
  // A leader's snapshot of this entry has the same partial file. Two writers would remove or rename
  // each other's. The inbox takes no further chunk of it, because the entry is committed here.
  while (inbox_->is_running() && inbox_->index() == meta.index) {
    world_.tasks.sleep_until(yield, world_.clock.now() + kLookAtInboxEvery);
  }
  auto file = store_.create(yield, header);
  const Status written = file ? write_chunks(yield, taken, **file) : Status(file.error());
  taken.capture.reset();
  if (taken.replacements != replacements_ || !written) {
    const std::uint64_t reason = written ? 0 : static_cast<std::uint64_t>(written.error().code);
    world_.trace.emit(kGivenUp, meta.index.value, reason);
    if (!written) return written.error();
    return false;
  }
  marks::may_stall(yield, "snapshot.written");
  Status done = (*file)->finish(yield);
  // Reads the file back. Only then the core is told, and drops log entries for it.
  if (done) {
    marks::may_stall(yield, "snapshot.named");
    const auto removed = store_.remove_older(yield, header.id, core().base().index);
    if (!removed) done = removed.error();
  }
  if (!done && done.error().code == Errc::kNotFound) {
    // Meanwhile one arrived from a leader, for the same entry or a later one, and took its name or
    // removed older files.
    world_.trace.reached(kOvertakenByLeaders);
    return false;
  }
  if (!done) return done.error();
  return taken.replacements == replacements_;
}

// Lets others run after each chunk. Stops early when the state machine is replaced.
Status Snapshots::write_chunks(Yield& yield, const Taken& taken, log::SnapshotWriter& file) {
  while (taken.replacements == replacements_ && file.bytes() < taken.capture->bytes()) {
    const Result<Bytes> chunk = read_chunk(yield, *taken.capture, file.bytes());
    if (!chunk) return chunk.error();
    if (const Status written = file.append(yield, *chunk); !written) return written;
    const std::uint64_t rate = options_.snapshot_send.bytes_per_second;
    const std::uint64_t ns = rate == 0 ? 0 : chunk->size() * 1'000'000'000 / rate;
    world_.tasks.sleep_until(yield,
                             world_.clock.now() + nanoseconds(static_cast<std::int64_t>(ns)));
  }
  return {};
}

// The machine's own files hold this state, so that files of earlier snapshots are not needed.
Result<bool> Snapshots::keep_checkpoint(Yield& yield, Taken& taken) {
  if (taken.replacements != replacements_) return false;
  const raft::SnapshotMeta& meta = taken.meta;
  const Key edition = Key("replica.checkpoint").with(options_.group).with(++checkpoints_);
  checkpoint_ = std::make_shared<Checkpoint>(Checkpoint{
      .content = {.index = meta.index,
                  .term = meta.term,
                  .digest = taken.digest,
                  .bytes = taken.capture->bytes(),
                  .edition = static_cast<std::uint32_t>(world_.random.bits(edition)) | 1},
      .machine = taken.machine,
      .state = taken.capture});
  marks::may_stall(yield, "snapshot.checkpoint_made");
  const auto removed = store_.remove_before(yield, {meta.index, meta.term});
  if (!removed) return removed.error();
  return taken.replacements == replacements_;
}

// The state that a snapshot's message stands for, from a checkpoint or a file.
Result<SnapshotSource> Snapshots::open_snapshot(Yield& yield, log::SnapshotId id) {
  const std::shared_ptr<Checkpoint> checkpoint = checkpoint_;
  if (checkpoint && log::SnapshotId{checkpoint->content.index, checkpoint->content.term} == id) {
    // The pointer keeps the whole checkpoint, with its machine.
    return SnapshotSource{checkpoint->content, {checkpoint, checkpoint->state.get()}};
  }
  auto file = store_.read(yield, id);
  // A full disk has cost the checkpoint, or the file was removed. No newer snapshot would follow in
  // an idle store.
  const bool is_missing = !file && file.error().code == Errc::kNotFound;
  if (is_missing && !checkpoint_ && id.index == core().snapshot().index) renew();
  if (!file) return file.error();
  const auto meta = decode_stored_meta((*file)->header().meta.view());
  if (!meta) return Errc::kCorrupt;
  const SnapshotContent content{.index = id.index,
                                .term = id.term,
                                .digest = meta->digest,
                                .bytes = (*file)->header().bytes,
                                .edition = meta->edition};
  return SnapshotSource{content, std::make_shared<SnapshotFile>(std::move(*file))};
}

// The last checkpoint keeps what the machine has replaced since. Only followers need it, and
// another one is taken when they do.
void Snapshots::drop_checkpoint() {
  const raft::Leader* const leader = core().leading();
  const auto needs_it = [this](const raft::Progress& peer) {
    return !peer.silent && peer.match < core().snapshot().index;
  };
  if (leader != nullptr && std::any_of(leader->peers.begin(), leader->peers.end(), needs_it))
    return;
  checkpoint_.reset();
}

// Otherwise the follower would need a second snapshot, which may not fit beside the first. Only a
// leader that cannot even take deletes puts its own space first.
bool Snapshots::keeps_log_for_transfer() const {
  return group_.repairs().is_moving() && log_.has_space_for_deletes();
}

// Everything in the log that a snapshot can stand for is to go.
void Snapshots::shorten_log() {
  drop_checkpoint();
  if (keeps_log_for_transfer()) return;
  if (core().base().index < core().snapshot().index) {
    group_.drive(raft::SnapshotTaken{.meta = core().snapshot(), .keep_trailing = false});
  }
  // After deletes, the file of a new snapshot is smaller than the last one.
  const bool has_shrunk = !group_.machine()->durable() && group_.snapshot_bytes() < last_bytes_;
  const bool may_gain = log_.segments() > 1 || (log_.has_space_for_deletes() && has_shrunk);
  // While the machine lags, new entries would use up the reserve before a snapshot could free
  // anything. Then not even the record of that snapshot would fit, and the disk would stay full.
  const LogIndex last = std::min(group_.last_to_apply(), core().durable_index());
  if (log_.segments() > 1 && group_.applied() < last) shortens_at_ = last;
  if (group_.applied() <= core().snapshot().index || !may_gain) return;
  for_space_ = true;
  wake();
}

bool Snapshots::is_shortening() const {
  return for_space_ ||
         (shortens_at_ && group_.applied() < std::min(shortens_at_, group_.last_to_apply()));
}

void Snapshots::note_applied(std::uint64_t bytes) {
  applied_bytes_ += bytes;
  if (!shortens_at_ || group_.applied() < shortens_at_) return;
  shortens_at_ = {};
  for_space_ = true;
  wake();
}

void Snapshots::leave_oldest_segment() {
  if (core().base().index < core().snapshot().index) {
    group_.drive(raft::SnapshotTaken{.meta = core().snapshot(), .keep_trailing = false});
  }
  if (group_.applied() <= core().snapshot().index) return;
  for_segment_ = true;
  wake();
}

// The state was loaded and checked when it arrived. It is not read again, because the disk may have
// damaged the file since.
Result<std::shared_ptr<machine::Machine>> Snapshots::state_of(Yield& yield, log::SnapshotId id) {
  auto incoming = std::exchange(incoming_, std::nullopt);
  if (incoming && incoming->first == id) return std::move(incoming->second);
  return load_machine(yield, store_, id, options_.make_machine);
}

void Snapshots::note_replaced() {
  ++replacements_;
  checkpoint_ = nullptr;  // it would keep all files of the former machine
  applied_bytes_ = 0;
  segments_ = log_.segments_created();
  last_bytes_ = group_.snapshot_bytes();
}

void Snapshots::open_outbox(SnapshotOutbox::Ports ports) {
  outbox_ = std::make_unique<SnapshotOutbox>(world_, options_.snapshot_send, std::move(ports));
}

void Snapshots::send(const raft::Message& message) {
  group_.repairs().begin(message.to, message.index);
  outbox_->start(message);
}

void Snapshots::open_inbox(SnapshotInbox::Ports ports) {
  inbox_ = std::make_unique<SnapshotInbox>(world_, store_, options_.self, std::move(ports));
}

void Snapshots::close_inbox() {
  inbox_.reset();
  incoming_.reset();
}

SnapshotOutbox::Ports Snapshots::outbox_ports() {
  SnapshotOutbox::Ports out;
  out.open = [this](Yield& yield, const raft::Message& message) {
    return open_snapshot(yield, {message.index, message.log_term});
  };
  out.send = [this](const SnapshotChunk& chunk) { group_.send(chunk); };
  out.leads = [this](Term term) {
    return core().role() == raft::Role::kLeader && core().term() == term;
  };
  out.ended = [this](ReplicaId to, bool has_arrived) {
    group_.repairs().end_transfer(to, has_arrived);
    group_.drive(raft::SnapshotFailed{to});
  };
  out.unreadable = [this](const Error& why) {
    if (checkpoint_ && why.code == Errc::kCorrupt) {
      return group_.machine_failed("cannot send the state: ", why, core().configuration());
    }
    renew();
  };
  // An idle store would otherwise go on offering the state from before its deletes.
  out.too_large = [this](std::uint64_t room) {
    if (group_.machine()->bytes() <= room) renew();
  };
  return out;
}

Status Snapshots::unpack(Yield& yield, const SnapshotContent& content, machine::Snapshot& from) {
  incoming_.reset();
  auto machine = load_state(yield, from, content.index, content.digest, options_.make_machine);
  if (!machine) return machine.error();
  marks::may_stall(yield, "snapshot.unpacked");
  if (Status kept = (*machine)->keep_loaded(yield, content.index); !kept) return kept;
  keep_incoming({content.index, content.term}, std::move(*machine));
  return {};
}

SnapshotInbox::Ports Snapshots::inbox_ports() {
  SnapshotInbox::Ports in;
  in.send = [this](const SnapshotAck& ack) { group_.send(ack); };
  in.has = [this](LogIndex index) { return core().commit() >= index; };
  in.term = [this] { return core().term(); };
  in.load = [this](Yield& yield, log::SnapshotId id) {
    auto machine = load_machine(yield, store_, id, options_.make_machine);
    if (!machine) return Status(machine.error());
    incoming_.emplace(id, std::move(*machine));
    return Status();
  };
  in.admit = [this](Yield& yield, std::uint64_t bytes, std::uint64_t& room) {
    std::optional<log::SpaceClaim> claim = log_.admit(yield, bytes);
    if (claim) group_.note_snapshot_begins();
    if (!claim) room = log_.space().room_for_snapshot(world_.disk.free_bytes(yield));
    return claim;
  };
  if (group_.machine()->unpacks()) {
    // The last snapshot has no file, so its state must stay until the group has continued from it.
    in.prepare = [this](Yield&) {
      return group_.applied() < core().base().index ? Status(Errc::kNotFound) : Status();
    };
    in.unpack = std::bind_front(&Snapshots::unpack, this);
  }
  in.deliver = [this](raft::Message message) {
    group_.drive(raft::Receive{std::move(message)});
    const raft::SnapshotMeta& now = core().snapshot();
    // A machine whose files were ahead of the log stays.
    const bool is_needless = group_.applied() >= now.index;
    if (incoming_ && (is_needless || incoming_->first != log::SnapshotId{now.index, now.term}))
      incoming_.reset();
  };
  in.went_without = [this](LogIndex index) {
    return group_.core() != nullptr && core().commit() >= index && core().snapshot().index < index;
  };
  in.no_space = [this] { log_.want_space(); };
  in.failed = [this](const Error& error) {
    world_.tasks.halt("cannot write a snapshot: " + error.message());
  };
  return in;
}

}  // namespace plumbline::replica
