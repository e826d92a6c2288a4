#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// The API key of each discovery under test.
inline constexpr const char* kDiscoveryKey = "simulated-key";

std::unique_ptr<Node> make_pair_client(ClientContext context);
std::unique_ptr<Node> make_bulk_client(ClientContext context);
std::unique_ptr<Node> make_routes_client(ClientContext context);
std::unique_ptr<Node> make_registry_client(ClientContext context);
std::unique_ptr<Node> make_one_copy_client(ClientContext context);
std::unique_ptr<Node> make_ring_counter_client(ClientContext context);
std::unique_ptr<Node> make_merges_client(ClientContext context);
std::unique_ptr<Node> make_copies_client(ClientContext context);
std::unique_ptr<Node> make_unauthorised_discovery_client(ClientContext context);

}  // namespace plumbline::scenarios
