#pragma once

#include "network/etcd/messages.pb.h"
#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/members/member_changes.h"
#include "nodes/etcd/members/member_options.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// etcd's service Cluster, and Maintenance.MoveLeader. Each member publishes its name and addresses
// through the log when it starts.
class Cluster {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Cluster(World& world, replica::Group& group, Executor& executor, http2::Server& server,
          const MemberOptions& options);

 private:
  void publish(Yield& yield);
  bool publish_named(Yield& yield, etcdserverpb::Member self);
  bool store(Yield& yield, Method method, const etcdserverpb::Member& member);
  etcdserverpb::Member describe_self() const;
  http2::GrpcStatus list(Yield& yield, http2::ServerCall& call);
  template <class Request, class Response>
  http2::GrpcStatus change(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus move_leader(Yield& yield, http2::ServerCall& call);

  World& world_;
  replica::Group& group_;
  Executor& executor_;
  const MemberOptions& options_;
  MemberChanges changes_;
  fiber::Event published_;
};

}  // namespace plumbline::etcd
