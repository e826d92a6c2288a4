#include "nodes/replica/snapshot_inbox.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/replica/snapshot_meta.h"
#include "nodes/replica/snapshot_pipe.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kComing{"replica.snapshot_coming",
                              "receives the snapshot at entry {a}: has {c} of {b} bytes"};
constexpr trace::Kind kCame{"replica.snapshot_came",
                            "has received and synced the snapshot at entry {a}: {b} bytes"};
constexpr trace::Kind kRefused{"replica.snapshot_refused",
                               "cannot store the snapshot at entry {a} (error code {b})"};
const trace::Probe kPartialFound{"replica.snapshot_partial_found", trace::Probe::Need::kOptional};
const trace::Probe kTooLarge{"replica.snapshot_too_large", trace::Probe::Need::kOptional};
const trace::Probe kOtherRefused{"replica.snapshot_other_refused", trace::Probe::Need::kOptional};
const trace::Probe kCameUnusable{"replica.snapshot_came_unusable",
                                 trace::Probe::Need::kAfterDamage};

constexpr std::size_t kQueueMax = 16;
// A machine may keep this much of a snapshot in memory before it writes. Until then the bytes stay
// claimed, because otherwise the reserve would take their space.
constexpr std::uint64_t kBufferedMax = 1 << 20;

}  // namespace

SnapshotInbox::SnapshotInbox(World& world, log::SnapshotStore& store, ReplicaId self, Ports ports)
    : world_(world), store_(store), ports_(std::move(ports)), receiver_(self) {}

void SnapshotInbox::start() {
  if (std::exchange(running_, true)) return;
  world_.tasks.spawn("receive snapshots", [this](Yield& yield) { run(yield); });
}

void SnapshotInbox::arrived(SnapshotChunk chunk) {
  // All of it is here: its sender asks again, and must not lose patience before it is durable.
  if (finishing_ && chunk.content == *receiver_.content()) {
    return answer(chunk, SnapshotVerdict::kGoOn);
  }
  if (queue_.size() >= kQueueMax || marks::unusual("snapshot.chunk_dropped")) return;
  queue_.push_back(std::move(chunk));
  start();
}

void SnapshotInbox::partial_removed() {
  partial_removed_ = true;
  start();
}

// Only here no call is under way on the file, which can then be closed.
void SnapshotInbox::run(Yield& yield) {
  for (;;) {
    if (std::exchange(partial_removed_, false) && (file_ != nullptr || pipe_ != nullptr)) forget();
    if (queue_.empty()) break;
    const SnapshotChunk chunk = std::move(queue_.front());
    queue_.pop_front();
    take(yield, chunk);
    release_next_early();
  }
  if (pipe_ != nullptr && !unpacking_ && !durable_) {
    const Error error = pipe_->finish(yield).error();
    forget();
    react_to(error);
  }
  running_ = false;
}

// The sender would repeat such a chunk only after its timeout. A small transfer would then take so
// long that the leader's log has moved on, and the next one too.
void SnapshotInbox::hold_if_early(const SnapshotChunk& chunk) {
  if (chunk.offset <= receiver_.answer(chunk, SnapshotVerdict::kGoOn).received) return;
  if (early_.size() == kQueueMax) early_.pop_front();
  early_.push_back(chunk);
}

void SnapshotInbox::release_next_early() {
  const SnapshotContent* const content = receiver_.content();
  if (content == nullptr) return;
  std::erase_if(early_, [&](const SnapshotChunk& one) {
    return one.content == *content ? one.offset < receiver_.received()
                                   : one.content.index <= content->index;
  });
  const auto is_next = [&](const SnapshotChunk& one) {
    return one.content == *content && one.offset == receiver_.received();
  };
  const auto next = std::ranges::find_if(early_, is_next);
  if (next == early_.end() || (!queue_.empty() && is_next(queue_.front()))) return;
  queue_.push_front(std::move(*next));
  early_.erase(next);
}

void SnapshotInbox::answer(const SnapshotChunk& chunk, SnapshotVerdict verdict) {
  SnapshotAck ack = receiver_.answer(chunk, verdict);
  ack.room = std::exchange(room_, std::nullopt);
  ack.decompresses = true;
  ports_.send(ack);
}

void SnapshotInbox::take(Yield& yield, const SnapshotChunk& chunk) {
  if (chunk.term < ports_.term()) return answer(chunk, SnapshotVerdict::kRefused);
  if (ports_.has(chunk.content.index)) {
    // The leader does not know it; its message makes the core tell.
    if (chunk.message) ports_.deliver(*chunk.message);
    return answer(chunk, SnapshotVerdict::kDone);
  }
  Status kept;
  switch (receiver_.take(chunk)) {
    case SnapshotReceiver::Step::kBegin: kept = begin(yield, chunk); break;
    case SnapshotReceiver::Step::kAppend: kept = keep(yield, chunk.bytes); break;
    case SnapshotReceiver::Step::kAnswer: hold_if_early(chunk); break;
    case SnapshotReceiver::Step::kRefuse:
      world_.trace.reached(kOtherRefused);
      return answer(chunk, SnapshotVerdict::kRefused);
  }
  if (kept && receiver_.is_whole() && !durable_) {
    finishing_ = true;
    kept = finish(yield);
    finishing_ = false;
  }
  if (!kept) return give_up(chunk, kept.error());
  answer(chunk, SnapshotVerdict::kGoOn);
  const bool same = receiver_.content() != nullptr && *receiver_.content() == chunk.content;
  if (!durable_ || !same || !chunk.message) return;
  ports_.deliver(*chunk.message);
  // What the core has not taken is gone, so its message must not be delivered again.
  if (ports_.unpack) return forget();
  if (!ports_.went_without || !ports_.went_without(chunk.content.index)) return;
  // The file would stay until the next snapshot. One of the same entry waits for this task.
  const Status removed = store_.remove(yield, {chunk.content.index, chunk.content.term});
  forget();
  if (!removed && removed.error().code != Errc::kNotFound) ports_.failed(removed.error());
}

Status SnapshotInbox::begin(Yield& yield, const SnapshotChunk& chunk) {
  const raft::Message& message = *chunk.message;
  close();
  const auto configuration =
      message.entries.empty() ? std::nullopt
                              : raft::decode_configuration(message.entries.front().payload.view());
  if (!configuration) return Error{Errc::kInvalid, "the snapshot has no valid configuration"};
  const StoredMeta meta{.configuration = *configuration,
                        .configuration_index = message.hint,
                        .digest = chunk.content.digest,
                        .edition = chunk.content.edition};
  if (Status ready = ports_.prepare ? ports_.prepare(yield) : Status(); !ready) return ready;
  return ports_.unpack ? begin_unpacking(yield, chunk) : begin_file(yield, chunk, encode(meta));
}

Status SnapshotInbox::admit(Yield& yield, std::uint64_t bytes) {
  if (!ports_.admit) return {};
  std::uint64_t room = 0;
  std::optional<log::SpaceClaim> claim = ports_.admit(yield, bytes, room);
  if (!claim) {
    world_.trace.reached(kTooLarge);
    room_ = room;
    return Errc::kNoSpace;
  }
  claim_ = std::move(*claim);
  return {};
}

Status SnapshotInbox::begin_unpacking(Yield& yield, const SnapshotChunk& chunk) {
  // An abandoned load frees its space first.
  if (unpacking_) unpacked_.wait(yield);
  const SnapshotContent& content = chunk.content;
  const std::uint64_t space = chunk.space != 0 ? chunk.space : content.bytes;
  if (Status fits = admit(yield, space); !fits) return fits;
  world_.trace.emit(kComing, content.index.value, content.bytes, 0);
  pipe_ = std::make_shared<SnapshotPipe>(world_, content.bytes);
  unpacking_ = true;
  unpacked_.clear();
  world_.tasks.spawn("unpack snapshot", [this, content, pipe = pipe_](Yield& own) {
    const Status loaded = ports_.unpack(own, content, *pipe);
    pipe->end(loaded);
    unpacking_ = false;
    unpacked_.set();
    if (!loaded && pipe == pipe_) start();  // no further piece may come
  });
  return keep(yield, chunk.bytes);
}

Status SnapshotInbox::begin_file(Yield& yield, const SnapshotChunk& chunk, Blob meta) {
  auto file = store_.resume(yield, {.id = {chunk.content.index, chunk.content.term},
                                    .meta = std::move(meta),
                                    .bytes = chunk.content.bytes});
  if (!file) return file.error();
  file_ = std::move(*file);
  if (Status fits = admit(yield, chunk.content.bytes - file_->bytes()); !fits) return fits;
  world_.trace.emit(kComing, chunk.content.index.value, chunk.content.bytes, file_->bytes());
  if (file_->bytes() == 0) return keep(yield, chunk.bytes);
  world_.trace.reached(kPartialFound);
  receiver_.resume_at(file_->bytes());
  return {};
}

// The file takes whole chunks of its own size, and a shorter one at its end.
Status SnapshotInbox::keep(Yield& yield, BytesView bytes) {
  const std::uint64_t on_disk = receiver_.received() - std::min(receiver_.received(), kBufferedMax);
  claim_.use(std::min<std::uint64_t>(bytes.size(), on_disk));
  if (pipe_ != nullptr) return pipe_->write(yield, bytes);
  pending_ += bytes;
  std::size_t done = 0;
  Status kept;
  while (kept && done < pending_.size()) {
    const std::size_t part =
        std::min<std::size_t>(pending_.size() - done, log::kSnapshotChunkBytes);
    if (part < log::kSnapshotChunkBytes && !receiver_.is_whole()) break;
    kept = file_->append(yield, BytesView(pending_).substr(done, part));
    done += part;
  }
  pending_.erase(0, done);
  return kept;
}

Status SnapshotInbox::finish(Yield& yield) {
  marks::may_stall(yield, "snapshot.received");
  Status done = pipe_ != nullptr ? pipe_->finish(yield) : finish_file(yield);
  if (!done) return done;
  claim_ = {};
  durable_ = true;
  world_.trace.emit(kCame, receiver_.content()->index.value, receiver_.content()->bytes);
  return {};
}

Status SnapshotInbox::finish_file(Yield& yield) {
  const log::SnapshotId id = file_->header().id;
  Status done = file_->finish(yield);
  file_ = nullptr;
  marks::may_stall(yield, "snapshot.before_load");
  // The log will begin behind it, so it is read back first.
  if (done) done = ports_.load(yield, id);
  if (!done && done.error().code == Errc::kNoSpace) {
    // Nothing rests on the file yet, and it would keep the space that the next attempt needs.
    const Status removed = store_.remove(yield, id);
    if (!removed && removed.error().code != Errc::kNotFound) return removed;
  }
  return done;
}

// A full disk is the sender's concern, and one that spoilt what it was given: it tries again. What
// is not found was removed because this replica has a later one of its own by now. Anything else is
// the end of this node.
void SnapshotInbox::give_up(const SnapshotChunk& chunk, const Error& error) {
  world_.trace.emit(kRefused, chunk.content.index.value, static_cast<std::uint64_t>(error.code));
  forget();
  const bool has_written = !room_;
  answer(chunk, SnapshotVerdict::kRefused);
  if (has_written) react_to(error);
}

void SnapshotInbox::react_to(const Error& error) {
  if (error.code == Errc::kNoSpace) ports_.no_space();
  const bool is_unusable = error.code == Errc::kInvalid || error.code == Errc::kCorrupt;
  if (is_unusable) world_.trace.reached(kCameUnusable);
  const bool passes = is_unusable || error.code == Errc::kNoSpace || error.code == Errc::kNotFound;
  if (!passes) ports_.failed(error);
}

void SnapshotInbox::close() {
  pending_.clear();
  file_ = nullptr;
  if (pipe_ != nullptr) std::exchange(pipe_, nullptr)->abandon();
  claim_ = {};
  durable_ = false;
}

void SnapshotInbox::forget() {
  receiver_.forget();
  early_.clear();
  close();
}

}  // namespace plumbline::replica
