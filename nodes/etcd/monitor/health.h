#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Tells load balancers and supervisors whether this member can serve: /health, /livez, /readyz, and
// gRPC's service Health.
class Health {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Health(World& world, replica::Group& group, Executor& executor, http2::Server& grpc);

  void add_routes(http1::Server& http);

 private:
  struct Check {
    std::string_view name;
    // Returns what is wrong; empty if nothing is.
    std::string (Health::*run)(Yield&);
  };

  http1::Response answer_health(Yield& yield, const http1::Request& request);
  http1::Response answer_checks(Yield& yield, const http1::Request& request,
                                const std::vector<Check>& checks);
  // The names of the alarms that are raised.
  std::vector<std::string> alarms() const;

  std::string check_corruption(Yield& yield);
  std::string check_local_read(Yield& yield);
  std::string check_linearizable_read(Yield& yield);
  std::string check_voter(Yield& yield);

  World& world_;
  replica::Group& group_;
  Executor& executor_;
};

}  // namespace plumbline::etcd
