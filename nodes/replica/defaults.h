#pragma once

#include "nodes/replica/options.h"

namespace plumbline::replica {

// The options of a store's member whose operator has set nothing. plumbd, embedded nodes and the
// simulator all begin with these. tests/scenarios/defaults lists what the simulator changes.
inline ReplicaOptions store_defaults() {
  ReplicaOptions options;
  // Starts are counted in the data directory, so the count cannot show that it was emptied.
  options.empty_disk_is_new = true;
  options.raft.silence_timeout = milliseconds(raft::kDefaultSilenceTimeoutMs);
  options.raft.catch_up_entries = options.raft.catch_up_bytes_max >> 10;  // as if each took a KiB
  options.log_bytes_max = 64 << 20;
  return options;
}

}  // namespace plumbline::replica
