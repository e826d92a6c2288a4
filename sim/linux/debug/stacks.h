#pragma once

#include <sys/user.h>

#include <string>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/debug/symbols/symbols.h"

// The stacks of a program's threads.
namespace plumbline::supervisor {

class Program;
struct Thread;

// -- These change nothing in the run. REQUIRES: the thread is stopped.
std::vector<symbols::Resumption> unwind(Program& program, const Thread& thread,
                                        const user_regs_struct& registers);
std::vector<frames::Frame> frames_of(Program& program, const Thread& thread,
                                     const user_regs_struct& registers);
symbols::Place place_of(Program& program, const Thread& thread);
// thread "worker" (5000123)
std::string title_of(const Thread& thread);

// -- After these two, the program must not run again.
// Of each thread, with what it waits for. One may still be computing, as in a hang.
frames::Stacks stacks_of_threads(Program& program);
// The same, after those that the runtimes print on a signal, such as the goroutines of Go.
// REQUIRES: no step is under way.
frames::Stacks stacks_of_program(Program& program);
// Whether each thread waits without a timeout, so that a signal can still make it print its stack.
bool is_deadlocked(const Program& program);

}  // namespace plumbline::supervisor
