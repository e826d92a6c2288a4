#pragma once

#include <cstdint>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Sends responses of any length with a fixed amount of memory. It reads their keys in pieces from
// frozen records, so later writes and compactions do not affect them.
class LongResponses {
 public:
  // `bytes`: see MaintenanceOptions::response_bytes.
  LongResponses(World& world, replica::Group& group, std::uint64_t bytes)
      : world_(world), group_(group), bytes_(bytes) {}

  // A response up to this length is sent in one piece.
  std::uint64_t whole_bytes_max() const;
  // `answer` is the outline of a write, or the refusal of a read that has exceeded its limit. With
  // `is_stream`, each piece is a message of KV.RangeStream.
  http2::GrpcStatus send(Yield& yield, http2::ServerCall& call, const Request& request,
                         Executor::Answer answer, bool is_stream);

 private:
  class Sending;

  World& world_;
  replica::Group& group_;
  const std::uint64_t bytes_;
};

}  // namespace plumbline::etcd
