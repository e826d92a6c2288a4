#pragma once

#include <vector>

#include "nodes/replica/options.h"
#include "nodes/replica/recovery.h"

// The only member of a group, whose log no leader can repair.
namespace plumbline::replica {

// By its options. Otherwise no leader can reach this node.
bool knows_other_nodes(const ReplicaOptions& options);

// The successor of `before` in which `self` is the only member, without a recorded start.
raft::Configuration alone_after(const raft::Configuration& before, ReplicaId self, NodeId node);

// For a replica that open_group() has left in doubt. If it is the only member, and its state has
// all entries that its log has lost, this ends the doubt in `opened` and returns the records to
// append in one flush. No records: it is not in doubt, or waits for a leader. Errors: the reason to
// halt, before the log is changed. Blocks the thread for the disk.
Result<std::vector<log::Record>> continue_alone(Disk& disk, const ReplicaOptions& options,
                                                const GroupLog& found, OpenedGroup& opened);

}  // namespace plumbline::replica
