#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "nodes/raft/raft.h"
#include "nodes/replica/node_log.h"
#include "nodes/replica/snapshot_message.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class Group;

// The followers of one leader that are being repaired. A repair begins with the transfer of a
// snapshot, and ends when the follower has caught up with the log after that snapshot.
//
// The core cuts its log as its budget of memory demands, also during a repair. The entries that the
// follower needs then go to a Backlog. When the core asks for another snapshot, the follower gets
// these entries instead. RepairPace decides what that may cost.
//
// Invariant: the backlog of a repair and the log of the core together have all entries after the
// repair's snapshot that the follower has not acknowledged.
class Repairs {
 public:
  Repairs(Group& group, World& world, NodeLog& log) : group_(group), world_(world), log_(log) {}
  ~Repairs();
  Repairs(const Repairs&) = delete;
  Repairs& operator=(const Repairs&) = delete;

  // The transfer of the snapshot at this entry begins. REQUIRES: the log begins at it, or earlier.
  void begin(ReplicaId follower, LogIndex snapshot);
  // The transfer has the state at this entry, which may be a later one.
  void note_state(ReplicaId follower, LogIndex index);
  void end_transfer(ReplicaId follower, bool has_arrived);
  // The core asks for a snapshot with this message. True: the follower gets entries instead.
  bool take_over(const raft::Message& snapshot);
  // After the core has received this reply, whose sender had applied that entry.
  void note_reply(const raft::Message& reply, LogIndex applied);
  void note_ack(const SnapshotAck& ack);
  // An encoded message for this follower, which is compressed if its repair is slow.
  Bytes fit_to_link(ReplicaId follower, Bytes message) const;
  // For a step of the core that may cut the log.
  raft::Update step_and_keep(UniqueFunction<raft::Update()> step);

  // Whether the leader may log a client's write of this size now.
  bool admit(std::uint64_t bytes);
  bool slows_writers() const;
  bool is_running() const { return !running_.empty(); }
  // A follower is receiving its snapshot, or the entries after it.
  bool is_moving() const;
  // The disk has become full during such a repair. Another leader would have to begin it again.
  bool has_filled_disk() const;

 private:
  class Repair;

  Repair* find(ReplicaId follower) const;
  void end(ReplicaId follower);

  Group& group_;
  World& world_;
  NodeLog& log_;
  // The fiber of each shares it, and may outlive the group.
  std::vector<std::shared_ptr<Repair>> running_;
  std::uint64_t begun_ = 0;
};

}  // namespace plumbline::replica
