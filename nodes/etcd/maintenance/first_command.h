#pragma once

#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/restored_revision.h"
#include "nodes/raft/types.h"
#include "nodes/world/world.h"

// The command with which an MVCC store begins under a new identity. It raises the revision,
// compacts the history, and gives the store a new cluster id.
namespace plumbline::etcd {

// Clients in Lua keep only 14 digits of a revision. With 200,000 revisions a second from 2023 on,
// that is enough until 2038.
inline constexpr RevisionClock kRevisionClock{{seconds(1'672'531'200).ns}, microseconds(5)};

// For a restore. If `first` is zero, the history continues. An empty key leaves the former one.
Blob first_command(World& world, Revision first, const Bytes& signing_key);

// For a store whose engine has the revision `stored`, and whose log has these entries.
Blob first_command_after(World& world, Revision stored, const std::vector<raft::Entry>& entries);

}  // namespace plumbline::etcd
