#pragma once

#include "nodes/base/ids.h"
#include "nodes/world/address.h"

namespace plumbline::real {

// Whether its host is a name, and not an IP address.
bool has_name(const Address& address);
// Whether only this machine reaches it. Looks a name up. Errors: the name cannot be resolved.
Result<bool> is_loopback(const Address& address);
// Where a listener of an AsioWorld really listens: tells the port that the kernel chose for port 0.
Address local_address(const Listener& listener);
// An address for the Streams of an AsioWorld. It leads through the Transport's port of another node
// to that node's first listener; see AsioWorldOptions::serves_nodes.
Address route_through_peer_port(NodeId node);

}  // namespace plumbline::real
