#pragma once

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/group.h"
#include "nodes/service/lease/leases.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// The part of etcd's service Lease that needs the leader's clock: LeaseKeepAlive, LeaseTimeToLive,
// and the end of leases that have expired. Other members ask the leader.
class LeaseService {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  LeaseService(World& world, replica::Group& group, LiveState& live, Executor& executor,
               http2::Server& server);

  // What the leader knows of the lease.
  lease::Standing standing_of(Yield& yield, LeaseId lease) { return ask(yield, lease, false); }

 private:
  void follow_role();
  void revoke_expired(Yield& yield);

  // Keeps the lease alive if `keep_alive` is true, and returns what the leader knows of it.
  lease::Standing ask(Yield& yield, LeaseId lease, bool keep_alive);
  lease::Standing ask_here(Yield& yield, LeaseId lease, bool keep_alive, Instant deadline);
  lease::Standing ask_leader(Yield& yield, LeaseId lease, bool keep_alive, Instant deadline);

  http2::GrpcStatus answer_member(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus keep_alive(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus look_up(Yield& yield, http2::ServerCall& call);

  World& world_;
  replica::Group& group_;
  LiveState& live_;
  Executor& executor_;
  fiber::Event idle_;  // no revocation is in progress
};

}  // namespace plumbline::etcd
