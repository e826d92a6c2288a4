#pragma once

#include <string>

#include "sim/linux/threads/program.h"
#include "sim/linux/threads/site_plan.h"

namespace plumbline::supervisor {

// Arms the sites of the plan's wave in the thread's process, unless it has them already. A process
// with one thread and without shared memory gets none, because it can race only at system calls.
//
// It pays from the plan's budget. If that does not suffice for all code, each module gets an equal
// share, and the wave draws some of its functions.
void arm_sample(Program& program, Thread& thread, SitePlan& plan);

// Arms the sites of the kind kSpin, which need no fault. Call it when a process gets its second
// thread.
void arm_spins(Program& program, Thread& thread);

// "server+0x11a9", as addr2line takes it, or only the address of generated code.
std::string name_place(const Thread& thread);

}  // namespace plumbline::supervisor
