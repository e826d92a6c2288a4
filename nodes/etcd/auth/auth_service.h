#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "network/http2/server.h"
#include "nodes/etcd/auth/account_options.h"
#include "nodes/etcd/auth/account_requests.h"
#include "nodes/etcd/auth/guard.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// etcd's service Auth. The member that a client asks hashes and compares its password, so no
// password enters the log, and signing in writes nothing.
class AuthService {
 public:
  // REQUIRES: all of them live as long as the node, as this does.
  AuthService(World& world, const replica::Group& group, Executor& executor, const Guard& guard,
              http2::Server& server, const AccountOptions& options);

 private:
  http2::GrpcStatus answer(Yield& yield, http2::ServerCall& call, AccountMethod method);
  // Makes the message that the log takes of the client's.
  http2::GrpcStatus prepare(Yield& yield, const http2::ServerCall& call, AccountMethod method,
                            Bytes& message);
  template <class Request>
  http2::GrpcStatus hash_password(Yield& yield, const http2::ServerCall& call, Bytes& message);
  http2::GrpcStatus authenticate(Yield& yield, http2::ServerCall& call);
  http2::GrpcStatus run_bcrypt(Yield& yield, const http2::ServerCall& call,
                               const std::function<void()>& work);

  World& world_;
  const replica::Group& group_;
  Executor& executor_;
  const Guard& guard_;
  const AccountOptions& options_;
};

}  // namespace plumbline::etcd
