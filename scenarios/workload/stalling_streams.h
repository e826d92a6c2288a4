#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Makes a client of the workload. With `stall_ppm`, that share of its writes to a connection makes
// it a bad client there, in one of three ways:
//
// - It sends only a part of these bytes, and nothing more.
// - It sends them, and never reads again.
// - It reads slowly from now on.
//
// In the first two cases the workload sees a broken connection and goes on with a new one, while
// the server's end stays open. So this works with each protocol, and the usual checks apply.
// A stall is a fault, so it ends with the other faults. With `gives_up`, the connection stays open.
//
// The client also gets only its `servers_known`, and connects only to its `servers_reached`.
std::unique_ptr<Node> make_client_with_stalls(const Workload& workload, ClientContext context);

// For a result of that function, or null: the node that the workload has made.
const Node* workloads_client(const Node* client);

}  // namespace plumbline::scenarios
