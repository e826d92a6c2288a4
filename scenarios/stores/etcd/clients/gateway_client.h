#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/http1/client.h"
#include "network/http2/client.h"
#include "nodes/world/world.h"

// Calls of gRPC methods through the JSON gateway. Callers see messages and statuses of gRPC, so a
// workload runs unchanged over both protocols.
//
// JSON has many spellings of one request. The bits of a `style` choose among them, and among the
// paths of a method.
namespace plumbline::scenarios {

// Calls with one request and one response, at one server. They may overlap.
class GatewayClient {
 public:
  GatewayClient(World& world, Address server);

  // Returns nothing, without a call, if JSON cannot carry this request.
  std::optional<http2::Reply> call(Yield& yield, const std::string& method, BytesView request,
                                   const http2::CallOptions& options, std::uint64_t style);

 private:
  World& world_;
  Address server_;
  std::vector<std::unique_ptr<http1::Client>> idle_;
};

// A call with many responses, by either protocol.
class StoreStream {
 public:
  virtual ~StoreStream() = default;

  // The gateway takes all requests in one body, which the first read() sends. A later write ends
  // the stream.
  virtual void write(Yield& yield, const std::string& message) = 0;
  // Returns nothing at the end. HTTP/1 has no pings, so two seconds of silence end its streams.
  virtual std::optional<std::string> read(Yield& yield) = 0;
  virtual void cancel() = 0;
  // REQUIRES: read() has returned nothing.
  virtual http2::GrpcStatus wait_for_status(Yield& yield) = 0;
};

// On a connection of its own. With a style of zero it uses gRPC.
std::unique_ptr<StoreStream> open_stream(Yield& yield, World& world, const Address& server,
                                         const std::string& method,
                                         const http2::CallOptions& options, std::uint64_t style);

}  // namespace plumbline::scenarios
