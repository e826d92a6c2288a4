#pragma once

#include "sim/linux/supervisor/tracee.h"

namespace plumbline::supervisor {

// If the thread is in a loop of only `pause` and a counter, lets the present round be the last one.
// The loop then ends with the same registers and flags, so a real timer may decide when to call
// this.
//
// Computing takes no simulated time. A runtime that measures how many rounds take a microsecond, as
// .NET does on several processors, therefore tries billions of them.
//
// REQUIRES: the thread has stopped outside a system call.
void skip_delay_loop(Tracee& thread);

}  // namespace plumbline::supervisor
