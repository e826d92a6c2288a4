#pragma once

#include "nodes/partition/options.h"
#include "nodes/replica/options.h"

namespace plumbline::partition {

// Fills an empty disk with a new store of one member, which has the partitions of the backup.
// Returns the number of keys. It blocks the thread. Errors: kInvalid, with a line for the operator;
// those of the disk.
Result<std::uint64_t> restore_store(World& world, const replica::ReplicaOptions& replica,
                                    const Options& options, machine::Snapshot& file);

}  // namespace plumbline::partition
