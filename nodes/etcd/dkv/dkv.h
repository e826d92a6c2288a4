#pragma once

#include <memory>
#include <optional>

#include "network/etcd/dkv.pb.h"
#include "network/http1/server.h"
#include "network/http2/server.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/service/access/origin.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// A body has room for the largest request as Base64.
http1::Limits http_limits_for(const RequestLimits& requests);

// The API dkv.v0: keys and values, and who leads. By gRPC, and as JSON under /v0.
class Dkv {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Dkv(World& world, replica::Group& group, Executor& executor, http2::Server& grpc,
      http1::Server& http, Guard& guard, access::OriginPolicy policy);

 private:
  struct Caller {
    Bytes origin;  // encoded
    Instant deadline = Instant::never();
  };
  template <class Request, class Reply>
  using Run = http2::GrpcStatus (Dkv::*)(Yield&, const Request&, const Caller& caller, Reply&);

  http2::GrpcStatus put(Yield& yield, const dkv::v0::PutRequest& request, const Caller& caller,
                        dkv::v0::PutReply& reply);
  http2::GrpcStatus get(Yield& yield, const dkv::v0::GetRequest& request, const Caller& caller,
                        dkv::v0::GetReply& reply);
  http2::GrpcStatus describe(Yield& yield, const dkv::v0::StatusRequest& request,
                             const Caller& caller, dkv::v0::StatusReply& reply);

  template <class Request, class Reply>
  void add(http2::Server& grpc, const char* name, Run<Request, Reply> run);
  template <class Request, class Reply>
  http1::Response answer(Yield& yield, const http1::Request& sent,
                         const std::optional<Request>& request, Run<Request, Reply> run);

  World& world_;
  const replica::Group& group_;
  Executor& executor_;
  Guard& guard_;
  const access::OriginPolicy policy_;
};

}  // namespace plumbline::etcd
