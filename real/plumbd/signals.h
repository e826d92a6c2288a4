#pragma once

#include "nodes/base/ids.h"

namespace plumbline::process {

// Called first of all: a signal that asks the process to end while it starts has an effect too, and
// a SIGHUP waits until there is a node to read its peers again.
void mind_signals();
// From now on a SIGHUP arrives.
void let_hang_up();
// Tells the operator, and ends the process after 9 s in any case: a device that does not answer
// must not keep it alive.
void begin_to_stop(NodeId self, int signal);

}  // namespace plumbline::process
