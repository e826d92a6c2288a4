#pragma once

#include <optional>
#include <variant>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/raft/types.h"
#include "nodes/replica/command.h"
#include "nodes/replica/disk_room.h"
#include "nodes/replica/snapshot_message.h"

namespace plumbline::wire {
class Command;
}

namespace plumbline::replica {

// Between values and the bytes of network/wire. Decoding answers nothing for bytes that no replica
// of ours wrote.

struct GroupMessage {
  GroupId group;
  raft::Message message;
};
// Whatever one node says to another.
struct PeerMessage {
  GroupId group;
  std::variant<raft::Message, SnapshotChunk, SnapshotAck> message;
  // Of the sender's group; zero: the sender does not know it yet.
  raft::GroupIdentity identity = {};
  // With an offer to sleep: the start of the node that has made it (neighbours.h).
  std::uint64_t life = 0;
  bool disk_full = false;             // with a Raft message: that of the sender
  bool log_waits = false;             // the same
  LogIndex applied = {};              // the same
  std::optional<DiskRoom> room = {};  // the same
};

// `identity`: of the group; zero while it is not known.
Bytes encode(GroupId group, const raft::Message& message, raft::GroupIdentity identity = {},
             std::uint64_t life = 0, LogIndex applied = {});
Bytes encode(GroupId group, const SnapshotChunk& chunk, raft::GroupIdentity identity = {});
Bytes encode(GroupId group, const SnapshotAck& ack, raft::GroupIdentity identity = {});
// The same encoded message, in fewer bytes if that is worth the time of its receiver.
Bytes compressed(Bytes message);
// Sets wire::PeerMessage::disk_full in an encoded message.
Bytes with_disk_full(Bytes message, bool is_full, bool log_waits = false);
Bytes with_room(Bytes message, std::optional<DiskRoom> room);
// A chunk that is handed out has passed its checksum and lies within its content; it brings a
// message of its content when, and only when, it is the first or the last.
std::optional<PeerMessage> decode_peer(BytesView bytes);
// Nothing for what is no Raft message.
std::optional<GroupMessage> decode_message(BytesView bytes);

// Give it the command for good where it is not needed any more: that saves a copy of its bytes.
Blob encode(Command command);
std::optional<Command> decode_command(BytesView bytes);
// Takes the command's bytes with it.
std::optional<Command> from_wire(wire::Command&& message);

// What the simulator may tell one such message from another by.
const char* name_of(raft::MessageKind kind);
inline constexpr const char* kSnapshotChunkName = "snapshot-chunk";
inline constexpr const char* kSnapshotAckName = "snapshot-ack";

}  // namespace plumbline::replica
