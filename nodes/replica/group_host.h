#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "nodes/machine/machine.h"
#include "nodes/raft/types.h"

namespace plumbline::replica {

class Group;

// The state of a new group counts as the state after this entry.
inline constexpr LogIndex kBirthIndex{1};
// For HostedGroups::end(): the group never returns to this node.
inline constexpr ReplicaId kAllReplicas{UINT32_MAX};

// A new group. Except for `campaigns`, it is the same on the nodes of all members.
struct Birth {
  GroupId group;
  // All are voters, and one is on this node.
  std::vector<raft::Seat> members;
  // Of the store: Group::identity() of the group that has decided on this one.
  raft::GroupIdentity identity = {};
  // The member on this node stands for election at once.
  bool campaigns = false;
};

// A store whose groups begin and end while the node runs (hosted_groups.h). The machines of these
// groups share one storage engine. They are machines with files (machine.h), with these changes:
//   - durable() matters only after open(): the index of the state that was found, or zero. Later
//     the node knows from flush() what is durable.
//   - capture() is called only when a follower needs the state. It fixes the state before it first
//     suspends, because commands are applied meanwhile. The capture is read in any order.
//   - load() writes beside the state, and need not sync. If the loaded machine takes over, begin()
//     and end_batch() follow, and end_batch() replaces the state in one step.
//   - keep_loaded() need not sync either, because flush() follows.
//   - discard() and capture_bytes() are not called. Damage halts the node.
class GroupHost {
 public:
  virtual ~GroupHost() = default;

  // Opens the engine: after the log was read, and before any machine of the node is opened. A crash
  // may have interrupted HostedGroups::begin() or end(), so the host repeats these calls here.
  // After kNoSpace, the node repeats this call or flush(). Other errors halt the node.
  virtual Status open(Yield& yield) = 0;
  // Makes everything durable that was written before the call. Commands are applied meanwhile.
  virtual Status flush(Yield& yield) = 0;
  // The disk space that flush() may need. The node reserves it.
  virtual std::uint64_t flush_bytes() const { return 0; }
  // At the leader of the first group: about the disk space that the hosted groups of this node
  // would take after a rebuild.
  virtual std::uint64_t bytes_on(NodeId /*node*/) const { return 0; }
  // An empty machine, for open() or load().
  virtual std::unique_ptr<machine::Machine> make_machine(GroupId group) = 0;

  // A leader or candidate sends to the replica `self` of a group that this node does not have, and
  // this replica has not ended here. True: the replica begins empty, and receives a snapshot.
  // False: the message is dropped. REQUIRES: false for a replica that has lived on a disk that was
  // lost.
  virtual bool may_join(GroupId group, ReplicaId self) = 0;

  // The groups that were found at the start are running.
  virtual void started() {}
  // The group has started, or has another leader or other members, or these are now committed.
  virtual void changed(Group& /*group*/) {}
  // The end of the group is durable, and its machines are destroyed: its state may be deleted.
  virtual void ended(GroupId /*group*/) {}
  // False while a group lacks a replica. Until then the node keeps data that it has set aside.
  virtual bool is_whole() const { return true; }
  // Whether hosted groups would lose writes with the disk of this member of the first group. If
  // its node starts empty, it then waits for its disk, and does not return as a new replica.
  virtual bool depends_on(ReplicaId /*member*/) const { return false; }
};

}  // namespace plumbline::replica
