#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "network/http2/server.h"
#include "nodes/service/front/metrics_text.h"
#include "nodes/world/clock.h"

namespace plumbline::service {

// By GrpcCode, as gRPC's libraries for Go name them in metrics.
inline constexpr std::array kNamesOfCodes = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

// A protocol of clients, and the meaning of the codes with which its requests end.
struct Protocol {
  std::string_view name;
  std::string (*name_of)(int code);
  // The store could not serve the request. A wrong request or an absent key is no such error.
  bool (*is_error)(int code);
};

extern const Protocol kHttp;
extern const Protocol kGrpc;

// The requests for one method or route.
struct Requests {
  void end(int code, Duration time) {
    ++ended[code];
    times.add(time);
  }
  std::uint64_t ended_with(int code) const { return ended.contains(code) ? ended.at(code) : 0; }
  std::uint64_t running() const { return started - times.count; }

  std::uint64_t started = 0;
  std::map<int, std::uint64_t> ended;  // by code
  Histogram times;
};

// Counts the connections, bytes and requests of a node's clients.
class Traffic {
 public:
  struct Connections {
    std::uint64_t open = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
  };
  using Methods = std::map<std::string, Requests, std::less<>>;

  // REQUIRES: clock and servers live as long as the node, as this does.
  explicit Traffic(const Clock& clock) : clock_(clock) {}

  // Also counts the calls that earlier wrappers of the server refuse.
  void count_calls(http2::Server& server);
  // Returns the same connection, which is counted from now on. `received` bytes were read before.
  std::unique_ptr<Stream> count(std::unique_ptr<Stream> stream, std::size_t received);
  // Counts a request, which the caller must end(). REQUIRES: a client cannot invent a `method`,
  // because each one stays in memory. The protocol is a constant.
  Requests& begin(const Protocol& protocol, std::string_view method);

  const Connections& connections() const { return *connections_; }
  const Methods& grpc_methods() const { return protocols_.at(kGrpc.name).methods; }
  // Requests that have not ended.
  std::uint64_t running() const;
  struct Sum {
    Histogram times;
    std::uint64_t errors = 0;
  };
  // Of the requests that have ended, for the chosen methods and routes.
  Sum sum(bool (*is_chosen)(std::string_view method)) const;
  void report(MetricsText& text) const;

 private:
  class CountedStream;
  struct Counted {
    const Protocol* protocol = nullptr;
    Methods methods = {};
  };

  const Clock& clock_;
  // The server may destroy a connection after this.
  const std::shared_ptr<Connections> connections_ = std::make_shared<Connections>();
  std::map<std::string_view, Counted> protocols_ = {{kGrpc.name, {&kGrpc}}};
};

}  // namespace plumbline::service
