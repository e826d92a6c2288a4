#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/local_client.h"
#include "nodes/base/key_range.h"
#include "nodes/world/world.h"

namespace plumbline::locks {

// Calls the node's own server with the permissions of one client. Copies act for the same client.
class Caller {
 public:
  Caller(World& world, http2::LocalClient& server, const http2::ServerCall& call);

  World& world() const { return world_; }
  bool has_left() const { return call_.over(); }

  // `method` is "KV/Txn" or the like. The call goes on when the client leaves, so that its outcome
  // is known.
  template <class Request, class Response>
  http2::GrpcStatus call(Yield& yield, const std::string& method, const Request& request,
                         Response& response) {
    const http2::Reply reply = call(yield, method, request.SerializeAsString());
    if (!reply.status.ok() || response.ParseFromString(reply.message)) return reply.status;
    return {http2::GrpcCode::kInternal, "the response is no message of its method"};
  }

  // Returns whether the watch goes on.
  using TakeEvent =
      std::function<bool(const etcdserverpb::ResponseHeader&, const etcdserverpb::Event&)>;
  // Passes the changes of these keys after a revision to `take`. Also returns when the client
  // leaves or the watch fails, so the caller must read the keys again in any case.
  // follow_watch() rests between events, and does nothing without a watch.
  void begin_watch(Yield& yield, const std::vector<KeyRange>& ranges, std::int64_t after);
  void follow_watch(Yield& yield, const TakeEvent& take);

 private:
  http2::Reply call(Yield& yield, const std::string& method, Bytes request);

  World& world_;
  http2::LocalClient& server_;
  http2::ServerCall call_;
  http2::CallOptions options_;
  std::shared_ptr<http2::ClientCall> watch_;  // null between watches
};

}  // namespace plumbline::locks
