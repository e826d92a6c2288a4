#pragma once

#include <map>
#include <memory>
#include <string>

#include "network/http2/client.h"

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

}  // namespace plumbline::partition
