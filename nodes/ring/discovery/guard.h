#pragma once

#include <string>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"

namespace plumbline::discovery {

// Lets the API key protect what a member serves besides its HTTP routes: the commands that members
// forward, and changes of members by gRPC or in frames. An empty key protects nothing.
class Guard {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  Guard(etcd::Executor& executor, http2::Server& server, std::string api_key);

  // See ReplicaOptions::authorize. REQUIRES: the key is not empty.
  Result<Bytes> authorize(BytesView token) const;

 private:
  http2::GrpcStatus admit(http2::ServerCall& call);

  const std::string api_key_;
  // Derived from the key, because members may talk without TLS although clients have it.
  const std::string member_token_;
};

}  // namespace plumbline::discovery
