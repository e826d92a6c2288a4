#pragma once

#include <functional>
#include <memory>

#include "real/asio/loop.h"
#include "real/harness/server/commands.h"

namespace plumbline::harness {

// Adds the namespaces and variables of a host.
using PlaceOnHost = std::function<void(NodeId, ChildOptions&)>;

// Commands as processes of this machine. Exchanging lines needs `loop`, and a host needs `place`.
std::shared_ptr<Commands> real_commands(real::EventLoop* loop = nullptr, PlaceOnHost place = {});

}  // namespace plumbline::harness
