#pragma once

#include <cstdint>

#include "network/http2/server.h"
#include "nodes/etcd/executor.h"
#include "nodes/replica/group.h"
#include "nodes/service/backup/slow_readers.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Sends responses of any length with a fixed amount of memory. It reads their keys in pieces from
// frozen records, so later writes and compactions do not affect them.
//
// While a response waits for its client, it holds room only for the piece that is on its way. All
// else that it holds then is spare room (nodes/fiber/read_in_room.h).
class LongResponses {
 public:
  // `bytes`: see MaintenanceOptions::response_bytes.
  // REQUIRES: this lives as long as the node.
  LongResponses(World& world, replica::Group& group, std::uint64_t bytes);

  // No longer response may be in memory at once.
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
  backup::SlowReaders readers_;
};

}  // namespace plumbline::etcd
