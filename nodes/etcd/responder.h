#pragma once

#include <cstdint>
#include <functional>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/etcd/long_responses.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Sends the responses to requests about keys. Long responses hold room in the budget, from
// before they are read until their client has taken them.
class Responder {
 public:
  // Executes a request of the call's method for its client.
  using Ask = std::function<Executor::Answer(BytesView message)>;

  // `bytes`: see MaintenanceOptions::response_bytes.
  Responder(World& world, replica::Group& group, std::uint64_t bytes);

  http2::GrpcStatus respond(Yield& yield, http2::ServerCall& call, const Request& request,
                            const Ask& ask);
  // KV.RangeStream: the response to a RangeRequest in parts, all of one revision.
  http2::GrpcStatus stream(Yield& yield, http2::ServerCall& call, const Request& request,
                           const Ask& ask);

 private:
  // The answer is kResponseTooLarge if it needs more memory than is at hand.
  Executor::Answer read_short(Yield& yield, BytesView message, const Ask& ask);
  Executor::Answer read_page(Yield& yield, http2::Call& call, BytesView message, const Ask& ask);

  World& world_;
  const replica::Group& group_;
  LongResponses long_;
};

}  // namespace plumbline::etcd
