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

// The probes of a member, for a program that has servers of its own in place of a front.
class Health {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Health(World& world, replica::Group& group, Executor& executor, http2::Server& grpc);

  void add_routes(http1::Server& http);

 private:
  replica::Group& group_;
  service::Probes probes_;
};

}  // namespace plumbline::etcd
