#pragma once

#include <sys/user.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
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
// Of code, or of a variable.
symbols::Place place_of(Program& program, const Thread& thread, std::uint64_t address);
// Of the first symbol whose name has this beginning, or 0.
std::uint64_t address_of_symbol(Program& program, const Thread& thread, std::string_view beginning);
std::filesystem::path executable_of(const Thread& thread);
// The owner of the mutex of glibc for which the thread waits, or null.
const Thread* holder_for(const Program& program, const Thread& waiter);
// thread "worker" (5000123)
std::string title_of(const Thread& thread);

// -- After these two, the program must not run again.
// Of each thread, with what it waits for. One may still be computing, as in a hang.
frames::Stacks stacks_of_threads(Program& program);
// The same, after those that the runtimes print themselves, such as the goroutines of Go.
// REQUIRES: no step is under way.
frames::Stacks stacks_of_program(Program& program, bool has_hung = false);
// Whether each thread waits without a timeout, so that a signal can still make it print its stack.
bool is_deadlocked(const Program& program);

}  // namespace plumbline::supervisor
