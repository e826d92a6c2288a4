#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

std::unique_ptr<Node> make_pair_client(ClientContext context);
std::unique_ptr<Node> make_one_copy_client(ClientContext context);
std::unique_ptr<Node> make_ring_counter_client(ClientContext context);
std::unique_ptr<Node> make_copies_client(ClientContext context);

}  // namespace plumbline::scenarios
