#include "nodes/etcd/memory_limit.h"

#include <algorithm>

namespace plumbline::etcd {

// The shares add up to about 70 %. The rest is for the program, its connections, the compactions
// of the engine, and what the allocator has not returned yet.
void limit_memory(std::uint64_t mib, Options& store, replica::ReplicaOptions& replica) {
  const std::uint64_t bytes = mib << 20;
  store.requests.response_bytes = bytes / 4;
  store.watches.shared_bytes = std::min<std::uint64_t>(store.watches.shared_bytes, bytes / 64);
  if (store.engine) {
    store.engine->cache_bytes = bytes / 5;
    store.engine->caches_indexes = true;
    // There are up to three write buffers, and small records take twice their size in them.
    store.engine->flush_bytes = std::min(store.engine->flush_bytes, bytes / 64);
  }
  // The entries of the log are in memory too.
  const std::uint64_t log_bytes = std::max(bytes / 8, 16 * replica.log.segment_bytes);
  if (replica.log_bytes_max == 0 || replica.log_bytes_max > log_bytes) {
    replica.log_bytes_max = log_bytes;
  }
}

}  // namespace plumbline::etcd
