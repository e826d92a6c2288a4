#include "nodes/replica/snapshot_outbox.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kStarted{"replica.snapshot_transfer",
                               "starts to send r{a} the snapshot at entry {b}: {c} bytes"};
constexpr trace::Kind kEnded{"replica.snapshot_transfer_ended",
                             "ends the transfer of the snapshot at entry {b} to r{a}: {c} bytes, "
                             "state {d} (1 done, 2 refused, 3 gave up)"};
constexpr trace::Kind kUnreadable{"replica.snapshot_unreadable",
                                  "cannot read its snapshot at entry {a} (error code {b})"};
const trace::Probe kGaveUp{"replica.snapshot_transfer_given_up", trace::Probe::Need::kOptional};
const trace::Probe kResumed{"replica.snapshot_transfer_resumed", trace::Probe::Need::kOptional};
// After a refusal for lack of space.
constexpr Duration kOfferAgainAfter = milliseconds(500);

}  // namespace

SnapshotOutbox::SnapshotOutbox(World& world, const SnapshotSendOptions& options, Ports ports)
    : world_(world), options_(options), ports_(std::move(ports)) {}

void SnapshotOutbox::start(const raft::Message& message) {
  const auto transfer = std::make_shared<Transfer>();
  transfer->message = message;
  transfer->number = next_number_++;
  auto& slot = transfers_[message.to];
  if (slot != nullptr) slot->changed.set();  // it finds itself replaced
  slot = transfer;
  ++fibers_;
  world_.tasks.spawn("send snapshot", [this, transfer](Yield& yield) {
    run(yield, transfer);
    if (--fibers_ == 0 && ports_.idle) ports_.idle();
  });
}

void SnapshotOutbox::acknowledged(const SnapshotAck& ack) {
  const auto found = transfers_.find(ack.from);
  if (found == transfers_.end() || found->second->sender == nullptr) return;
  SnapshotSender& sender = *found->second->sender;
  const bool first_answer = sender.acknowledged_bytes() == 0;
  sender.acknowledged(ack, world_.clock.now());
  if (first_answer && sender.acknowledged_bytes() > options_.chunk_bytes) {
    world_.trace.reached(kResumed);
  }
  if (ack.transfer == found->second->number && ack.room) found->second->room = ack.room;
  found->second->changed.set();
}

SnapshotOutbox::State SnapshotOutbox::state_of(ReplicaId to) const {
  const auto found = transfers_.find(to);
  if (found == transfers_.end() || found->second->sender == nullptr) return {};
  return {found->second->sender->acknowledged_bytes(), found->second->sender->total_bytes()};
}

bool SnapshotOutbox::goes_on(const Transfer& transfer) {
  const auto found = transfers_.find(transfer.message.to);
  const bool replaced = found == transfers_.end() || found->second.get() != &transfer;
  return !replaced && ports_.leads(transfer.message.term) &&
         transfer.sender->state() == SnapshotSender::State::kSending;
}

void SnapshotOutbox::run(Yield& yield, const std::shared_ptr<Transfer>& transfer) {
  const ReplicaId to = transfer->message.to;
  bool has_arrived = false;
  if (open(yield, *transfer)) {
    while (goes_on(*transfer)) pump(yield, *transfer);
    const SnapshotSender& sender = *transfer->sender;
    if (sender.state() == SnapshotSender::State::kGaveUp) world_.trace.reached(kGaveUp);
    has_arrived = sender.state() == SnapshotSender::State::kDone;
    world_.trace.emit(kEnded, to.value, transfer->source.content.index.value,
                      sender.acknowledged_bytes(), static_cast<std::uint64_t>(sender.state()));
  }
  if (transfer->room) {
    transfer->source = {};  // it keeps files that the leader may want to free
    if (ports_.too_large) ports_.too_large(*transfer->room);
    world_.tasks.sleep_until(yield, world_.clock.now() + kOfferAgainAfter);
  }
  const auto found = transfers_.find(to);
  if (found == transfers_.end() || found->second != transfer) return;
  transfers_.erase(found);
  if (ports_.leads(transfer->message.term)) ports_.ended(to, has_arrived);
}

bool SnapshotOutbox::open(Yield& yield, Transfer& transfer) {
  auto source = ports_.open(yield, transfer.message);
  const LogIndex index = transfer.message.index;
  if (!source) {
    tell_unreadable(index, source.error());
    return false;
  }
  transfer.source = std::move(*source);
  const std::uint64_t bytes = transfer.source.content.bytes;
  transfer.sender =
      std::make_unique<SnapshotSender>(options_, transfer.number, bytes, world_.clock.now());
  world_.trace.emit(kStarted, transfer.message.to.value, index.value, bytes);
  return true;
}

// Sends what may be sent, and waits for an answer or for the time to do something without one.
void SnapshotOutbox::pump(Yield& yield, Transfer& transfer) {
  transfer.changed.clear();
  while (const auto piece = transfer.sender->next(world_.clock.now())) {
    if (!send(yield, transfer, *piece)) return transfer.sender->fail();
    if (!goes_on(transfer)) return;
  }
  const Instant deadline = transfer.sender->next_deadline();
  transfer.changed.wait_until(yield, world_.tasks, deadline);
  transfer.sender->look_at_clock(world_.clock.now());
}

bool SnapshotOutbox::send(Yield& yield, Transfer& transfer, SnapshotSender::Piece piece) {
  SnapshotChunk chunk{.from = transfer.message.from,
                      .to = transfer.message.to,
                      .term = transfer.message.term,
                      .transfer = transfer.number,
                      .content = transfer.source.content,
                      .offset = piece.offset,
                      .bytes = {},
                      .message = {}};
  marks::may_stall(yield, "snapshot.before_chunk");
  if (!read(yield, transfer, piece, chunk.bytes)) return false;
  if (chunk.is_first() || chunk.is_last()) chunk.message = transfer.message;
  const std::uint64_t space = transfer.source.state->loaded_bytes();
  if (chunk.is_first() && space != chunk.content.bytes) chunk.space = space;
  if (goes_on(transfer)) ports_.send(chunk);
  return true;
}

// One that was removed has given way to a newer one, which the core will ask for.
void SnapshotOutbox::tell_unreadable(LogIndex index, const Error& reason) {
  world_.trace.emit(kUnreadable, index.value, static_cast<std::uint64_t>(reason.code));
  if (reason.code != Errc::kNotFound) ports_.unreadable(reason);
}

bool SnapshotOutbox::read(Yield& yield, Transfer& transfer, SnapshotSender::Piece piece,
                          Bytes& into) {
  while (into.size() < piece.bytes) {
    const Result<Bytes> more =
        transfer.source.state->read(yield, piece.offset + into.size(), piece.bytes - into.size());
    if (!more) {
      tell_unreadable(transfer.source.content.index, more.error());
      return false;
    }
    into += *more;
  }
  return true;
}

}  // namespace plumbline::replica
