#pragma once

#include <string_view>

#include "sim/linux/debug/frames/frames.h"

// The stacks that the runtimes of Go, Java, Node.js and Python print themselves.
namespace plumbline::frames {

// All of them, as in a dump of threads. A panic or an exception that nothing has caught has a
// cause.
Stacks read_printed_stacks(std::string_view text);

// The one with which a process has ended, if its log has that. An exception that the program has
// logged itself counts only at the very end, and has no cause.
Stacks read_final_stack(std::string_view log);

}  // namespace plumbline::frames
