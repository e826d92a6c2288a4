#pragma once

#include <cstdint>

#include "nodes/etcd/options.h"
#include "nodes/replica/options.h"

namespace plumbline::etcd {

inline constexpr std::uint64_t kMemoryMibMin = 256;

// Divides the memory of a member among all that grows with its data or with its responses.
// REQUIRES: at least kMemoryMibMin.
void limit_memory(std::uint64_t mib, Options& store, replica::ReplicaOptions& replica);

}  // namespace plumbline::etcd
