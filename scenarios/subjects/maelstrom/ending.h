#pragma once

#include "scenarios/subjects/maelstrom/session.h"

namespace plumbline::programs {

// Reads what each node has, after the last fault and the last call of any client. Of a set or a
// counter, each node must answer. Otherwise followers may refuse, but some node must serve reads
// and writes. This returns only once that has happened.
void run_ending(Yield& yield, World& world, ProgramCluster& cluster, Session& session);

}  // namespace plumbline::programs
