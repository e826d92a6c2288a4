#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/supervisor/tracee.h"

// What the supervisor knows about the runtimes of languages, whose own frames tell little.
namespace plumbline::supervisor {

class Program;
struct Thread;

enum class Runtime : std::uint8_t { kNone, kGo, kJava, kNode, kPython };

Runtime runtime_of(const Thread& thread);
// Whether a thread with this native stack is in the program's own code, or was called from it.
bool is_within_program(Runtime runtime, const std::vector<frames::Frame>& frames);
// Whether the program's variables can be at this address. The runtime also changes its own memory.
bool may_be_data(Runtime runtime, const Thread& thread, Word address);

// These two let the runtime print stacks. They run the program without the simulator, so nothing
// that it does afterwards may count. REQUIRES: all threads are stopped.
//
// Of all threads of each such process. With `is_busy`, a thread may compute without end.
frames::Stacks printed_stacks(Program& program, bool is_busy);
// Of one thread of Java, Node.js or Python. Generated code has no exact stack at most instructions.
// Without `is_exact`, the thread first goes on to its next safepoint.
std::optional<frames::Stack> printed_stack(Program& program, Thread& thread, bool is_exact);

}  // namespace plumbline::supervisor
