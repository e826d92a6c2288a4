#pragma once

#include <cstdint>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/watch/change_index.h"
#include "nodes/service/watch/page.h"

namespace plumbline::etcd {

// Reads events from the history of a store, as etcd's messages. `compacted` is the store's first
// revision. REQUIRES: it is not later than reading.from. Several watchers may share the index.
watch::Page read_events(const mvcc::Backend& backend, std::int64_t compacted,
                        const watch::Reading& reading, ChangeIndex& index);

}  // namespace plumbline::etcd
