#pragma once

#include <cstdint>

#include "nodes/replica/options.h"
#include "scenarios/stores/raft/replica_system.h"
#include "sim/disk/disk_state.h"

namespace plumbline::scenarios {

// What the node of these options would have on its disk if its store were another one, with the
// same flags everywhere. Stores of different seeds differ in writes, terms and identity.
sim::DiskState disk_of_other_store(const MakeReplica& make_replica,
                                   const replica::ReplicaOptions& options, std::uint64_t seed);

}  // namespace plumbline::scenarios
