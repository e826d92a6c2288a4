#pragma once

#include <map>
#include <memory>
#include <string>

#include "network/http2/reply.h"
#include "nodes/fiber/fiber.h"
#include "nodes/world/world.h"

namespace plumbline::http2 {
class Client;
}

namespace plumbline::partition {

// One connection to each server that was called.
class Connections {
 public:
  explicit Connections(World& world) : world_(world) {}

  http2::Reply call(Yield& yield, const Address& server, const std::string& method, Bytes request,
                    const http2::CallOptions& options);

 private:
  World& world_;
  std::map<std::string, std::shared_ptr<http2::Client>> clients_;  // by address
};

// Empty without a token.
http2::Metadata credentials_of(const std::string& token);

// Metadata. The first has the identity of the caller's store in 16 hex digits, or zeros: a node of
// another store does nothing. With the second, a node passes the request on to the leader.
inline constexpr const char* kStoreField = "plumbline-store";
inline constexpr const char* kForwardField = "plumbline-forward";
// Zero if the metadata names none.
std::uint64_t store_in(const http2::Metadata& metadata);

}  // namespace plumbline::partition
