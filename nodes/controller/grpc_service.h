#pragma once

#include "network/http2/server.h"
#include "nodes/controller/feed.h"
#include "nodes/controller/store.h"

namespace plumbline::controller {

// KVService of network/controller/kv.proto.
class GrpcService {
 public:
  // REQUIRES: store and server live as long as the node, as this does.
  GrpcService(World& world, Store& store, http2::Server& server);

 private:
  std::optional<Refusal> put(Yield& yield, http2::ServerCall& call);
  std::optional<Refusal> get(Yield& yield, http2::ServerCall& call);
  std::optional<Refusal> watch(Yield& yield, http2::ServerCall& call);

  Store& store_;
  Feed feed_;
};

}  // namespace plumbline::controller
