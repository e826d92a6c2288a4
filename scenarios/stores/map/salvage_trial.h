#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {

// A copy of a running member's disk, and what a store that is made from it must have.
struct SalvageSample {
  replica::ReplicaOptions options;
  sim::DiskState disk;
  raft::GroupIdentity identity;
  // Of the map after each entry, from the last applied one to the last durable one.
  std::map<LogIndex, std::uint64_t> digests = {};
};

// Nothing if the node does not run, or if its disk may lack something that it has applied.
std::optional<SalvageSample> take_salvage_sample(const RaftCluster& cluster, NodeId node);

// Does what `plumbd recover` does, in a simulation of its own. The seed may damage the disk first,
// and cut the power during the recovery. The node must then lead alone under a new identity, and
// lack nothing that the recovery has not listed as lost. After further damage, it must either halt
// or still have the same state. Returns what is wrong.
std::optional<std::string> try_salvage(SalvageSample sample, std::uint64_t seed);

}  // namespace plumbline::scenarios
