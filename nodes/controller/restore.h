#pragma once

#include "nodes/machine/machine.h"
#include "nodes/replica/options.h"
#include "nodes/world/world.h"

namespace plumbline::controller {

// Writes a new store with the keys of `backup` to the disk, and returns its first revision. A Node
// with these options then starts as its only member. Blocks the thread for the disk. After an error
// or a crash, the call can be repeated.
//
// Errors: kInvalid when the disk has a store, or the backup cannot be used; those of the disk.
Result<Revision> restore_store(World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& backup);

}  // namespace plumbline::controller
