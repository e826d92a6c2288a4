#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios::api {

// Adds nothing to the history, so it runs beside any other workload. Without an Audit it is idle.
std::unique_ptr<Node> make_client(ClientContext context);

}  // namespace plumbline::scenarios::api
