#pragma once

#include <string>

#include "nodes/base/ids.h"

// What the process tells the program that has started it.
namespace plumbline::process {

// Whether a service manager such as systemd waits for notifications (NOTIFY_SOCKET).
bool is_supervised();
// The node has recovered and listens: prints "ready: ...", and notifies the service manager.
void announce_ready(NodeId self, const std::string& addresses);
void announce_stopping();
// An empty node may wait for other nodes, which the operator starts only after this one.
void announce_waiting(const std::string& why);

}  // namespace plumbline::process
