#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "nodes/etcd/gateway/schema.h"

namespace plumbline::gateway {

struct Route {
  enum class Shape : std::uint8_t {
    kUnary,
    kWaiting,      // one request, whose one response may take for ever
    kResponses,    // one request, and any number of responses
    kBothStreams,  // any number of both
  };

  std::string method;  // "/etcdserverpb.KV/Put"
  const Type* request = nullptr;
  const Type* response = nullptr;
  Shape shape = Shape::kUnary;
};

// By the path after /v3/, such as "kv/put".
using Routes = std::map<std::string, Route, std::less<>>;
const Routes& routes();

}  // namespace plumbline::gateway
