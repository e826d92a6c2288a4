#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "real/asio/loop.h"
#include "scenarios/subjects/script/commands.h"

namespace plumbline::harness {

// Adds the namespaces and variables of a host.
using PlaceOnHost = std::function<void(NodeId, ChildOptions&)>;

// Returns further variables for a command that prints to this log.
using VariablesForLog = std::function<std::vector<std::string>(const std::string&)>;

// Commands as processes of this machine. Exchanging lines needs `loop`, and a host needs `place`.
std::shared_ptr<Commands> real_commands(real::EventLoop* loop = nullptr, PlaceOnHost place = {},
                                        VariablesForLog variables = {});

}  // namespace plumbline::harness
