#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "network/http2/server.h"
#include "nodes/etcd/monitor/metrics_text.h"
#include "nodes/world/clock.h"

namespace plumbline::etcd {

// Counts the connections, bytes and gRPC calls of a member's clients.
class Traffic {
 public:
  // Also counts the calls that earlier wrappers of the server refuse. REQUIRES: clock and server
  // live as long as the node, as this does.
  Traffic(const Clock& clock, http2::Server& server);

  // Returns the same connection, which is counted from now on. `received` bytes were read before.
  std::unique_ptr<Stream> count(std::unique_ptr<Stream> stream, std::size_t received);
  void report(MetricsText& text) const;

 private:
  static constexpr std::size_t kCodes = 17;

  class CountedStream;
  struct Connections {
    std::uint64_t open = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
  };
  struct Calls {
    std::uint64_t started = 0;
    std::array<std::uint64_t, kCodes> ended = {};  // by their GrpcCode
    Histogram times;
  };

  std::uint64_t failed_writes() const;

  // The server may destroy a connection after this.
  const std::shared_ptr<Connections> connections_ = std::make_shared<Connections>();
  std::map<std::string, Calls> calls_;  // by method
};

}  // namespace plumbline::etcd
