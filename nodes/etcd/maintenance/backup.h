#pragma once

#include "network/http2/server.h"
#include "nodes/etcd/options.h"
#include "nodes/machine/machine.h"
#include "nodes/replica/options.h"
#include "nodes/service/backup/places.h"
#include "nodes/world/world.h"

// The file of `etcdctl snapshot save`, as snapshot/FORMAT.md describes it.
namespace plumbline::etcd {

// Sends a file and its hash as the messages of Maintenance.Snapshot. Ends early, without an
// error, when the call is over. Errors: those of the file.
Status send_backup(Yield& yield, World& world, machine::Snapshot& file, http2::Call& call,
                   backup::Place& place);

// Writes one first member of a new store with the records of `backup` to the disk, and returns the
// revision of the backup. All first members need the same backup. Blocks the thread for the disk.
// After an error or a crash, the call can be repeated.
//
// Errors: kInvalid when the disk has a store, or the backup cannot be used; those of the disk.
Result<Revision> restore_store(World& world, const replica::ReplicaOptions& replica,
                               const Options& options, machine::Snapshot& backup);

}  // namespace plumbline::etcd
