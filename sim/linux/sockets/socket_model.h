#pragma once

#include <memory>

#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {

// The Model of a host's sockets. It creates them, and passes each call to the model of its kind:
// socket_call.h for IP sockets, and unix_sockets.h for the others. The state of IP sockets, with
// its invariants and the order of calls, is in network.h.
std::unique_ptr<Model> make_socket_model(Host& host);

}  // namespace plumbline::supervisor
