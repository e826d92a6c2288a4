#pragma once

#include <vector>

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/service/front/probes.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

inline constexpr const char* kErrorPrefix = "etcdserver: ";

// The checks of an MVCC store's state and alarms. REQUIRES: the group lives as long as the node.
std::vector<service::Check> state_checks(replica::Group& group);
// Adds /health with etcd's parameters and answers. REQUIRES: both live as long as the node.
void add_health_route(http1::Server& http, replica::Group& group, const service::Probes& probes);

}  // namespace plumbline::etcd
