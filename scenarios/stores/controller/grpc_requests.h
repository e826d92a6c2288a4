#pragma once

#include <functional>
#include <optional>
#include <string>

#include "network/http1/client.h"
#include "network/http1/events.h"
#include "network/http2/client.h"

// The controller's gRPC calls in the form of its HTTP requests, so that the same workloads and the
// same checks serve both protocols.
namespace plumbline::scenarios {

// The request reads the present value of one key, or writes one. Conditions are not considered.
bool has_grpc_method(const http1::Request& request);
// As http1::ask(). The answer has no header but ETag, and a put has no body.
// REQUIRES: has_grpc_method().
http1::Reply ask_by_grpc(Yield& yield, World& world, const Address& server,
                         const http1::Request& request, Instant deadline);

struct WatchRequest {
  std::string space;  // empty: all
  bool state = false;
  std::optional<Revision> since = {};
};
// False ends the stream.
using TakeEvent = std::function<bool(const http1::ServerEvent&)>;
// Returns the status with which the stream has ended; 0 if the server has sent none.
int watch_by_grpc(Yield& yield, World& world, const Address& server, const WatchRequest& request,
                  const http2::CallOptions& options, const TakeEvent& take);

}  // namespace plumbline::scenarios
