#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/log/log.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/raft/raft.h"
#include "nodes/replica/map_machine.h"
#include "nodes/replica/snapshot_meta.h"

namespace plumbline::replica {

// What the records of one group come to. Made of a log's replay, by a replica that starts and by
// whoever asks what one would find after a loss of power.
class GroupLog {
 public:
  explicit GroupLog(GroupId group) : group_(group) {}

  void take(const log::Record& record);

  bool empty() const { return !found_; }
  // Of a first member's first flush, before which it spoke to nobody, not all has reached the disk.
  // REQUIRES: nothing that was synced is missing.
  bool is_torn_beginning() const;
  const raft::HardState& hard_state() const { return hard_state_; }
  const raft::SnapshotMeta& base() const { return base_; }
  const GroupOrigin& origin() const { return origin_; }
  // Of a hosted group: the member on this node, and whether it has ended.
  ReplicaId replica() const { return replica_; }
  bool has_ended() const { return ended_; }
  // From behind the base.
  const std::vector<raft::Entry>& entries() const { return entries_; }
  LogIndex last_index() const { return base_.index.plus(entries_.size()); }
  // The latest one, committed or not.
  raft::Configuration configuration() const;
  // Nothing when the log does not hold that entry, nor begins right behind it.
  std::optional<Term> term_at(LogIndex index) const;
  // What was recorded cannot be understood: another version wrote it.
  bool is_foreign() const { return foreign_; }

 private:
  GroupId group_;
  bool found_ = false;
  bool foreign_ = false;
  bool ended_ = false;
  ReplicaId replica_;
  raft::HardState hard_state_;
  raft::SnapshotMeta base_;
  GroupOrigin origin_;
  std::vector<raft::Entry> entries_;
};

std::vector<log::Damage> damages_of(GroupId group, const std::vector<log::Damage>& all);

// A snapshot's header, as the core has it.
std::optional<raft::SnapshotMeta> meta_of(const log::SnapshotHeader& header);

// From what a group goes on, and what must be on its disk before it does.
struct RecoveredGroup {
  raft::Raft::Recovered core;
  // The snapshot to load; none: the state machine is empty.
  std::optional<log::SnapshotId> load;
  // To be written: the hard state, and that the log begins anew behind core.base.
  bool write_hard_state = false;
  bool restart_log = false;
  // Why it is in doubt; empty when it is not for anything that was found now.
  std::string doubt;
};

// Thought through in recovery.cc. `snapshots` are sorted by index, newest first.
RecoveredGroup recover_group(const GroupLog& log, const std::vector<log::Damage>& damages,
                             const std::vector<log::SnapshotHeader>& snapshots);

// The records that carry out what a core wants on its disk.
log::Record record_of(GroupId group, const raft::HardState& state);
log::Record record_of(GroupId group, const raft::SnapshotMeta& base, bool keep_tail,
                      const GroupOrigin& origin = {});
log::Record record_of(GroupId group, LogIndex index, const raft::Entry& entry);

// Reads a snapshot's state into a new machine, and all of the file once. Errors: what the disk
// says; kCorrupt when the file is damaged; kInvalid when it is whole and means nothing to this
// program.
Result<std::shared_ptr<machine::Machine>> load_machine(Yield& yield, log::SnapshotStore& store,
                                                       log::SnapshotId id, const MakeMachine& make);

// The same for a state that should have this digest. Errors: those of `state` become kInvalid,
// unless they are about a disk.
Result<std::shared_ptr<machine::Machine>> load_state(Yield& yield, machine::Snapshot& state,
                                                     LogIndex index, std::uint64_t digest,
                                                     const MakeMachine& make);

struct OpenedGroup {
  RecoveredGroup group;
  std::shared_ptr<machine::Machine> machine;
  LogIndex applied;  // by the machine
};

// recover_group() with what is in the store. Snapshots that turn out to be damaged when they are
// loaded are as good as none. `own` is a machine that is open: when its own files reach the log, it
// needs no snapshot. Errors: those of load_machine() but kCorrupt.
Result<OpenedGroup> open_group(Yield& yield, log::SnapshotStore& store, const GroupLog& log,
                               const std::vector<log::Damage>& damages,
                               std::shared_ptr<machine::Machine> own, const MakeMachine& make);

}  // namespace plumbline::replica
