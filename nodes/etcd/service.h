#pragma once

#include <memory>

#include "network/http2/local_client.h"
#include "network/http2/server.h"
#include "nodes/etcd/auth/auth_service.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/dkv/dkv.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/leader_check.h"
#include "nodes/etcd/lease/lease_service.h"
#include "nodes/etcd/maintenance/maintenance.h"
#include "nodes/etcd/members/cluster.h"
#include "nodes/etcd/monitor/monitor.h"
#include "nodes/etcd/options.h"
#include "nodes/etcd/requests.h"
#include "nodes/etcd/responder.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/etcd/watch/watch_service.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// The services of etcd's v3 API and of dkv.v0, for one group whose machine is etcd::Machine:
// README.md lists them. Any member takes any request.
class Service {
 public:
  using Place = http2::Server::Place;

  // REQUIRES: the group lives as long as the node, as this does.
  Service(World& world, replica::Group& group, const std::shared_ptr<LiveState>& live,
          Options options);

  // Serves a client that speaks HTTP/2 or HTTP/1. `received` are its first four bytes.
  void serve(std::unique_ptr<Stream> stream, Bytes received, Place place);

  service::RaftFront& front() { return *front_; }
  http1::Server& http() { return front_->http(); }
  Executor& executor() { return executor_; }
  Guard& guard() { return guard_; }
  LeaseService& leases() { return leases_; }
  Monitor& monitor() { return monitor_; }

 private:
  http2::GrpcStatus answer(Yield& yield, http2::ServerCall& call, Method method);
  http2::GrpcStatus respond(Yield& yield, http2::ServerCall& call, const Request& request,
                            std::optional<Executor::Pending> pending);
  http2::GrpcStatus open_client(Yield& yield, http2::ServerCall& call);

  const Options options_;
  replica::Group& group_;
  const std::shared_ptr<service::RaftFront> front_;
  http2::Server& server_;
  http1::Server shut_out_;  // refuses each request
  std::shared_ptr<LiveState> live_;
  Executor executor_;
  Guard guard_;
  LeaderCheck leader_check_;  // after the guard, so that it runs before the guard can wait
  AuthService auth_;
  Cluster cluster_;
  WatchService watches_;
  LeaseService leases_;
  Maintenance maintenance_;
  Responder responder_;
  Dkv dkv_;
  http2::LocalClient own_client_;
  Monitor monitor_;
};

}  // namespace plumbline::etcd
