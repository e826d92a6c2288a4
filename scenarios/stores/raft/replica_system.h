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

// No store promises progress if members change beside a fault that stays. About half of the strict
// seeds with both keep them, and are judged for safety alone. Returns whether this is one.
bool give_up_progress(Scenario& drawn);

}  // namespace plumbline::scenarios
