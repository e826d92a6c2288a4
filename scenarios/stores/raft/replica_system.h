#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "nodes/replica/replica.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

using MakeReplica =
    std::function<std::unique_ptr<replica::Replica>(World&, replica::ReplicaOptions)>;

using MakeReplicaOf = std::function<std::unique_ptr<replica::Replica>(const Scenario&, World&,
                                                                      replica::ReplicaOptions)>;

// An option that each such store may offer.
inline constexpr const char* kUpgrade = "upgrade";
Option upgrade_option();

// A store whose nodes are replicas of `groups` Raft groups, numbered from 1. In the simulator
// `make_replica` makes them; as processes they are `plumbd replica` with the flags `store_flags`.
// It has no workloads yet.
System replica_system(std::string name, MakeReplicaOf make_replica,
                      std::vector<std::string> store_flags = {}, std::uint32_t groups = 1);

}  // namespace plumbline::scenarios
