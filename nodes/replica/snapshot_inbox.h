#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "nodes/fiber/sync.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/log/space_claim.h"
#include "nodes/machine/machine.h"
#include "nodes/replica/snapshot_receiver.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class SnapshotPipe;

// The snapshot that a replica is being sent: unpacks its pieces or keeps them in a file, and hands
// its message on when all of it is checked and durable. One fiber, while there is work, and one
// that unpacks.
class SnapshotInbox {
 public:
  struct Ports {
    UniqueFunction<void(const SnapshotAck&)> send;
    // Whether the core has no use for it: it holds as much already.
    UniqueFunction<bool(LogIndex)> has;
    UniqueFunction<Term()> term;
    // Reads what has come back from the disk, and checks it; to be taken up if the core wants it.
    UniqueFunction<Status(Yield& yield, log::SnapshotId)> load;
    // To the core, which answers the leader.
    UniqueFunction<void(raft::Message)> deliver;
    // The disk has no room for what is sent.
    UniqueFunction<void()> no_space;
    // The disk broke its contract.
    UniqueFunction<void(const Error&)> failed;
    // Optional: called before a file is begun.
    UniqueFunction<Status(Yield& yield)> prepare;
    // Optional: whether the core has committed this entry from its own log, without the snapshot.
    UniqueFunction<bool(LogIndex)> went_without = {};
    // Optional: claims this much space before the first piece is kept. If that fails, it sets
    // `room` to the size that would fit.
    UniqueFunction<std::optional<log::SpaceClaim>(Yield& yield, std::uint64_t bytes,
                                                  std::uint64_t& room)>
        admit = {};
    // Optional, in place of the file and of `load`: loads the pieces while they arrive, durably.
    UniqueFunction<Status(Yield&, const SnapshotContent&, machine::Snapshot& from)> unpack = {};
  };

  SnapshotInbox(World& world, log::SnapshotStore& store, ReplicaId self, Ports ports);

  // Never suspends. What comes faster than it can be written is dropped, and sent again.
  void arrived(SnapshotChunk chunk);
  // Files of what is not whole were removed, or it is not wanted any more. It takes its room of the
  // disk until it is closed, which happens soon: its sender then begins again. Never suspends.
  void partial_removed();
  bool is_running() const { return running_ || unpacking_; }
  // Of the snapshot that is arriving, or has arrived last; zero if there is none.
  LogIndex index() const { return receiver_.content() ? receiver_.content()->index : LogIndex(); }

 private:
  void start();
  void run(Yield& yield);
  void take(Yield& yield, const SnapshotChunk& chunk);
  // Of take(): each is done when the disk has done it; an error is told by kRefused.
  Status begin(Yield& yield, const SnapshotChunk& chunk);
  Status begin_file(Yield& yield, const SnapshotChunk& chunk, Blob meta);
  Status begin_unpacking(Yield& yield, const SnapshotChunk& chunk);
  Status admit(Yield& yield, std::uint64_t bytes);
  Status keep(Yield& yield, BytesView bytes);
  Status finish(Yield& yield);
  Status finish_file(Yield& yield);
  void hold_if_early(const SnapshotChunk& chunk);
  void release_next_early();
  void give_up(const SnapshotChunk& chunk, const Error& error);
  void react_to(const Error& error);
  void close();
  void forget();
  void answer(const SnapshotChunk& chunk, SnapshotVerdict verdict);

  World& world_;
  log::SnapshotStore& store_;
  Ports ports_;
  SnapshotReceiver receiver_;
  std::deque<SnapshotChunk> queue_;
  std::deque<SnapshotChunk> early_;  // have overtaken a chunk that is still missing
  bool running_ = false;
  std::unique_ptr<log::SnapshotWriter> file_;
  std::shared_ptr<SnapshotPipe> pipe_;  // in place of the file
  bool unpacking_ = false;              // also while an abandoned load removes its files
  fiber::Event unpacked_;
  log::SpaceClaim claim_;
  std::optional<std::uint64_t> room_;  // Ports::admit has refused the last chunk
  Bytes pending_;  // not a whole chunk of the file yet
  // All of it is here, and being made durable and read back.
  bool finishing_ = false;
  bool durable_ = false;
  bool partial_removed_ = false;  // and its file not yet closed
};

}  // namespace plumbline::replica
