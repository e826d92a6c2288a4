#pragma once

#include <functional>

#include "tests/scenarios/etcd/proto_fields.h"

namespace plumbline::scenarios {

// Methods, routes and fields of requests.
struct RequestParts {
  Names served;
  Names sent;  // those of `served` that reached a handler, and were not refused for lack of rights
  Names tasks_and_frames;  // that servers have begun or received
};

// Breaks one method, route, frame or task at all servers.
struct Sabotage {
  std::string part = {};
  bool refuses = false;  // otherwise it does nothing, and a request gets an empty success
};

// Observes all servers that `simulate` creates and destroys. The linker puts the tap between the
// stores and their servers (CMakeLists.txt), so the stores have no code for it.
RequestParts tap_requests(const std::function<void()>& simulate, Sabotage sabotage = {});

}  // namespace plumbline::scenarios
