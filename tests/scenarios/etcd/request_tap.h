#pragma once

#include <functional>

#include "tests/scenarios/etcd/proto_fields.h"

namespace plumbline::scenarios {

// Methods, routes and fields of requests.
struct RequestParts {
  Names served;
  Names sent;  // those of `served` that reached a handler, and were not refused for lack of rights
};

// Observes all servers that `simulate` creates and destroys. The linker puts the tap between the
// stores and their servers (CMakeLists.txt), so the stores have no code for it.
RequestParts tap_requests(const std::function<void()>& simulate);

}  // namespace plumbline::scenarios
