#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "nodes/fiber/sync.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/machine/machine.h"
#include "nodes/replica/snapshot_sender.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

struct SnapshotSource {
  SnapshotContent content;
  std::shared_ptr<machine::Snapshot> state;
};

// The snapshots that a leader is sending, one to each replica, in a fiber each: reads the state,
// cuts it into chunks and sends them as SnapshotSender says.
class SnapshotOutbox {
 public:
  struct Ports {
    // The state that the message stands for. It may change the message to that of a later state.
    UniqueFunction<Result<SnapshotSource>(Yield& yield, raft::Message&)> open;
    UniqueFunction<void(const SnapshotChunk&)> send;
    // Whether this replica still leads the term.
    UniqueFunction<bool(Term)> leads;
    // The transfer is over, for whatever reason. A receiver that has it answers as a follower does,
    // but that answer may be lost: then this is what makes the leader ask again.
    UniqueFunction<void(ReplicaId to, bool has_arrived)> ended;
    // The state cannot be read: another snapshot is needed.
    UniqueFunction<void(const Error& why)> unreadable;
    // Optional: the last fiber ends.
    UniqueFunction<void()> idle;
    // Optional: the receiver has refused it, and has space only for a snapshot of this size.
    UniqueFunction<void(std::uint64_t room)> too_large = {};
  };
  struct State {
    std::uint64_t sent = 0;
    std::uint64_t total = 0;
  };

  SnapshotOutbox(World& world, const SnapshotSendOptions& options, Ports ports);

  // Takes the place of an earlier one to the same replica.
  void start(const raft::Message& message);
  void acknowledged(const SnapshotAck& ack);
  // Of what is under way to a replica; zeros when nothing is.
  State state_of(ReplicaId to) const;

 private:
  struct Transfer {
    raft::Message message;
    std::uint64_t number = 0;
    SnapshotSource source;
    std::unique_ptr<SnapshotSender> sender;
    fiber::Event changed;
    std::optional<std::uint64_t> room;  // SnapshotAck::room
  };

  void run(Yield& yield, const std::shared_ptr<Transfer>& transfer);
  bool open(Yield& yield, Transfer& transfer);
  void pump(Yield& yield, Transfer& transfer);
  bool goes_on(const Transfer& transfer);
  // False when the state cannot be read.
  bool read(Yield& yield, Transfer& transfer, SnapshotSender::Piece piece, Bytes& into);
  bool send(Yield& yield, Transfer& transfer, SnapshotSender::Piece piece);
  void tell_unreadable(LogIndex index, const Error& reason);

  World& world_;
  SnapshotSendOptions options_;
  Ports ports_;
  std::map<ReplicaId, std::shared_ptr<Transfer>> transfers_;
  std::uint64_t next_number_ = 1;
  std::uint32_t fibers_ = 0;
};

}  // namespace plumbline::replica
