#include "nodes/replica/codec.h"

#include <zstd.h>

#include <utility>

#include "network/wire/messages.pb.h"
#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"

namespace plumbline::replica {
namespace {

constexpr std::uint32_t kRaftVersion = 2;
constexpr std::uint32_t kSnapshotVersion = 1;
constexpr std::size_t kCompressedAtLeast = 16 << 10;
constexpr std::size_t kCompressedAtMost = 4 << 20;
constexpr auto kLastKind = static_cast<std::uint32_t>(raft::MessageKind::kReadReply);

void to_wire(GroupId group, const raft::Message& message, wire::RaftMessage& out) {
  out.set_version(kRaftVersion);
  out.set_group(group.value);
  out.set_kind(static_cast<std::uint32_t>(message.kind));
  out.set_from(message.from.value);
  out.set_to(message.to.value);
  out.set_term(message.term.value);
  out.set_index(message.index.value);
  out.set_log_term(message.log_term.value);
  out.set_commit(message.commit.value);
  out.set_round(message.round);
  out.set_reject(message.reject);
  out.set_doubt(message.doubt);
  out.set_promise_ns(message.promise.ns);
  out.set_transfer(message.transfer);
  out.set_in_every_majority(message.in_every_majority);
  out.set_sleep(message.sleep);
  out.set_hint(message.hint.value);
  out.set_hint_term(message.hint_term.value);
  for (const raft::Entry& entry : message.entries) {
    wire::Entry& added = *out.add_entries();
    added.set_term(entry.term.value);
    added.set_kind(static_cast<std::uint32_t>(entry.kind));
    added.set_payload(entry.payload.view().data(), entry.payload.size());
  }
}

bool entries_from_wire(wire::RaftMessage& in, raft::Message& message) {
  message.entries.reserve(static_cast<std::size_t>(in.entries_size()));
  for (wire::Entry& entry : *in.mutable_entries()) {
    if (entry.kind() > static_cast<std::uint32_t>(raft::EntryKind::kConfiguration)) return false;
    message.entries.push_back({.term = Term(entry.term()),
                               .kind = static_cast<raft::EntryKind>(entry.kind()),
                               .payload = Blob(std::move(*entry.mutable_payload()))});
  }
  return true;
}

// Takes the payloads with it.
bool message_from_wire(wire::RaftMessage& in, raft::Message& message) {
  if (in.version() != kRaftVersion || in.kind() > kLastKind) return false;
  message.kind = static_cast<raft::MessageKind>(in.kind());
  message.from = ReplicaId(in.from());
  message.to = ReplicaId(in.to());
  message.term = Term(in.term());
  message.index = LogIndex(in.index());
  message.log_term = Term(in.log_term());
  message.commit = LogIndex(in.commit());
  message.round = in.round();
  message.reject = in.reject();
  message.doubt = in.doubt();
  message.promise = Duration{in.promise_ns()};
  message.transfer = in.transfer();
  message.in_every_majority = in.in_every_majority();
  message.sleep = in.sleep();
  message.hint = LogIndex(in.hint());
  message.hint_term = Term(in.hint_term());
  return entries_from_wire(in, message);
}

std::uint32_t checksum_of(const wire::SnapshotChunk& chunk) {
  Bytes numbers;
  for (const std::uint64_t number :
       {chunk.index(), chunk.log_term(), chunk.digest(), chunk.total(), chunk.offset()}) {
    append_number(numbers, number);
  }
  if (chunk.edition() != 0) append_number(numbers, chunk.edition());
  return crc32c(chunk.bytes(), crc32c(numbers));
}

wire::SnapshotAck::Verdict wire_verdict(SnapshotVerdict verdict) {
  switch (verdict) {
    case SnapshotVerdict::kGoOn: return wire::SnapshotAck::GO_ON;
    case SnapshotVerdict::kDone: return wire::SnapshotAck::DONE;
    case SnapshotVerdict::kRefused: return wire::SnapshotAck::REFUSED;
  }
  return wire::SnapshotAck::REFUSED;
}

std::optional<SnapshotVerdict> verdict_from_wire(wire::SnapshotAck::Verdict verdict) {
  switch (verdict) {
    case wire::SnapshotAck::GO_ON: return SnapshotVerdict::kGoOn;
    case wire::SnapshotAck::DONE: return SnapshotVerdict::kDone;
    case wire::SnapshotAck::REFUSED: return SnapshotVerdict::kRefused;
    default: return std::nullopt;
  }
}

std::optional<PeerMessage> raft_from_wire(wire::RaftMessage& in) {
  raft::Message message;
  if (!message_from_wire(in, message)) return std::nullopt;
  return PeerMessage{.group = GroupId(in.group()),
                     .message = std::move(message),
                     .applied = LogIndex(in.applied())};
}

std::optional<PeerMessage> chunk_from_wire(wire::SnapshotChunk& in) {
  if (in.version() != kSnapshotVersion || in.checksum() != checksum_of(in)) return std::nullopt;
  SnapshotChunk chunk{.from = ReplicaId(in.from()),
                      .to = ReplicaId(in.to()),
                      .term = Term(in.term()),
                      .transfer = in.transfer(),
                      .content = {.index = LogIndex(in.index()),
                                  .term = Term(in.log_term()),
                                  .digest = in.digest(),
                                  .bytes = in.total(),
                                  .edition = in.edition()},
                      .offset = in.offset(),
                      .bytes = std::move(*in.mutable_bytes()),
                      .message = {},
                      .space = in.space()};
  const bool inside = !chunk.bytes.empty() && chunk.offset < chunk.content.bytes &&
                      chunk.bytes.size() <= chunk.content.bytes - chunk.offset;
  if (!inside || in.has_snapshot() != (chunk.is_first() || chunk.is_last())) return std::nullopt;
  if (in.has_snapshot()) {
    raft::Message& message = chunk.message.emplace();
    const bool sound = message_from_wire(*in.mutable_snapshot(), message) &&
                       message.index == chunk.content.index &&
                       message.log_term == chunk.content.term;
    if (!sound) return std::nullopt;
  }
  return PeerMessage{GroupId(in.group()), std::move(chunk)};
}

std::optional<PeerMessage> ack_from_wire(const wire::SnapshotAck& in) {
  const auto verdict = verdict_from_wire(in.verdict());
  if (in.version() != kSnapshotVersion || !verdict) return std::nullopt;
  SnapshotAck ack{.from = ReplicaId(in.from()),
                  .to = ReplicaId(in.to()),
                  .transfer = in.transfer(),
                  .received = in.received(),
                  .verdict = *verdict,
                  .decompresses = in.decompresses()};
  if (in.has_room()) ack.room = in.room();
  return PeerMessage{GroupId(in.group()), ack};
}

bool decompress(wire::PeerMessage& in) {
  const Bytes& frame = in.compressed();
  const auto size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > kCompressedAtMost) return false;
  Bytes fields(size, '\0');
  return ZSTD_decompress(fields.data(), fields.size(), frame.data(), frame.size()) == size &&
         in.MergeFromString(fields);
}

std::optional<PeerMessage> kind_from_wire(wire::PeerMessage& in) {
  switch (in.kind_case()) {
    case wire::PeerMessage::kRaft: return raft_from_wire(*in.mutable_raft());
    case wire::PeerMessage::kChunk: return chunk_from_wire(*in.mutable_chunk());
    case wire::PeerMessage::kAck: return ack_from_wire(in.ack());
    case wire::PeerMessage::kHeartbeat:
    case wire::PeerMessage::kCopyQuestion:
    case wire::PeerMessage::kCopyAnswer:
    case wire::PeerMessage::kCompressed:
    case wire::PeerMessage::KIND_NOT_SET: break;
  }
  return std::nullopt;
}

}  // namespace

Bytes encode(GroupId group, const raft::Message& message, raft::GroupIdentity identity,
             std::uint64_t life, LogIndex applied) {
  wire::PeerMessage out;
  out.set_group_identity(identity.value);
  if (message.sleep) out.set_life(life);
  to_wire(group, message, *out.mutable_raft());
  out.mutable_raft()->set_applied(applied.value);
  return out.SerializeAsString();
}

Bytes encode(GroupId group, const SnapshotChunk& chunk, raft::GroupIdentity identity) {
  wire::PeerMessage message;
  message.set_group_identity(identity.value);
  wire::SnapshotChunk& out = *message.mutable_chunk();
  out.set_version(kSnapshotVersion);
  out.set_group(group.value);
  out.set_from(chunk.from.value);
  out.set_to(chunk.to.value);
  out.set_term(chunk.term.value);
  out.set_transfer(chunk.transfer);
  out.set_index(chunk.content.index.value);
  out.set_log_term(chunk.content.term.value);
  out.set_digest(chunk.content.digest);
  out.set_edition(chunk.content.edition);
  out.set_total(chunk.content.bytes);
  out.set_space(chunk.space);
  out.set_offset(chunk.offset);
  out.set_bytes(chunk.bytes);
  out.set_checksum(checksum_of(out));
  if (chunk.message) to_wire(group, *chunk.message, *out.mutable_snapshot());
  return message.SerializeAsString();
}

Bytes encode(GroupId group, const SnapshotAck& ack, raft::GroupIdentity identity) {
  wire::PeerMessage message;
  message.set_group_identity(identity.value);
  wire::SnapshotAck& out = *message.mutable_ack();
  out.set_version(kSnapshotVersion);
  out.set_group(group.value);
  out.set_from(ack.from.value);
  out.set_to(ack.to.value);
  out.set_transfer(ack.transfer);
  out.set_received(ack.received);
  out.set_verdict(wire_verdict(ack.verdict));
  if (ack.room) out.set_room(*ack.room);
  out.set_decompresses(ack.decompresses);
  return message.SerializeAsString();
}

Bytes compressed(Bytes message) {
  if (message.size() < kCompressedAtLeast || message.size() > kCompressedAtMost) return message;
  wire::PeerMessage out;
  Bytes& frame = *out.mutable_compressed();
  frame.resize(message.size() - message.size() / 16);  // zstd fails if it saves less
  const std::size_t size =
      ZSTD_compress(frame.data(), frame.size(), message.data(), message.size(), /*level=*/1);
  if (ZSTD_isError(size) != 0) return message;
  frame.resize(size);
  return out.SerializeAsString();
}

// Protobuf merges messages that follow each other.
Bytes with_disk_full(Bytes message, bool is_full, bool log_waits) {
  if (!is_full) return message;
  wire::PeerMessage flag;
  flag.set_disk_full(true);
  flag.set_log_waits(log_waits);
  flag.AppendToString(&message);
  return message;
}

Bytes with_room(Bytes message, std::optional<DiskRoom> room) {
  if (!room) return message;
  wire::PeerMessage fields;
  fields.set_room(room->bytes);
  fields.set_room_after(room->applied.value);
  fields.AppendToString(&message);
  return message;
}

std::optional<PeerMessage> decode_peer(BytesView bytes) {
  wire::PeerMessage in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  if (in.has_compressed() && !decompress(in)) return std::nullopt;
  std::optional<PeerMessage> message = kind_from_wire(in);
  if (message) message->life = in.life();
  if (message) message->disk_full = in.disk_full();
  if (message) message->log_waits = in.log_waits();
  if (message && in.has_room()) message->room = {in.room(), LogIndex(in.room_after())};
  if (message) message->identity = raft::GroupIdentity(in.group_identity());
  return message;
}

std::optional<GroupMessage> decode_message(BytesView bytes) {
  std::optional<PeerMessage> peer = decode_peer(bytes);
  if (!peer) return std::nullopt;
  auto* const message = std::get_if<raft::Message>(&peer->message);
  if (message == nullptr) return std::nullopt;
  return GroupMessage{peer->group, std::move(*message)};
}

const char* name_of(raft::MessageKind kind) {
  switch (kind) {
    case raft::MessageKind::kPreVote: return "pre-vote";
    case raft::MessageKind::kPreVoteReply: return "pre-vote-reply";
    case raft::MessageKind::kVote: return "vote";
    case raft::MessageKind::kVoteReply: return "vote-reply";
    case raft::MessageKind::kAppend: return "append";
    case raft::MessageKind::kAppendReply: return "append-reply";
    case raft::MessageKind::kSnapshot: return "snapshot";
    case raft::MessageKind::kTimeoutNow: return "timeout-now";
    case raft::MessageKind::kRead: return "read";
    case raft::MessageKind::kReadReply: return "read-reply";
  }
  return "unknown";
}

}  // namespace plumbline::replica
