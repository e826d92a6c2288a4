#pragma once

#include "reports/diagram/diagram.h"

namespace plumbline::reports {

// Sets Arrow::is_heartbeat by what a message does, so the rule needs no knowledge of the protocol.
//
// An exchange is a message with its answers, and with all others that the same events sent. It is
// idle if it involves no client and no step of the story, and if no node changes its state, uses
// its disk or reports anything new. A message of an idle exchange is a heartbeat if the previous
// such message of its kind on its link had the same fate. So the first loss stays visible. Delayed
// and repeated messages are never heartbeats, because their harm may not show in the trace.
void mark_heartbeats(Diagram& diagram, const Trace& trace);

}  // namespace plumbline::reports
