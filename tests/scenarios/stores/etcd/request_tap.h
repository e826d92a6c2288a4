#pragma once

#include <functional>
#include <optional>
#include <string>

#include "network/http2/status.h"
#include "nodes/base/why.h"
#include "tests/scenarios/stores/etcd/proto_fields.h"

namespace plumbline::scenarios {

// Methods, routes and fields of requests.
struct RequestParts {
  Names served;
  Names sent;  // those of `served` that reached a handler, and were not refused for lack of rights
  Names tasks_and_frames;  // that servers have begun or received
  Names met_while_active;  // see Sabotage::is_active
};

// Breaks one method, route, frame or task at all servers.
struct Sabotage {
  std::string part = {};
  bool refuses = false;  // otherwise it does nothing, and a request gets an empty success
  // The refusal, by gRPC and by HTTP.
  http2::GrpcStatus reason = {http2::GrpcCode::kUnavailable, "try again"};
  int status = 503;
  std::optional<Why> why = {};  // absent: the refusal has no typed reason
  std::function<bool()> is_active = [] { return true; };
};

// Observes all servers that `simulate` creates and destroys. The linker puts the tap between the
// stores and their servers (CMakeLists.txt), so the stores have no code for it.
RequestParts tap_requests(const std::function<void()>& simulate, Sabotage sabotage = {});

}  // namespace plumbline::scenarios
