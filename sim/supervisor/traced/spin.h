#pragma once

#include <optional>

namespace plumbline::programs::supervisor {

class Program;
struct Thread;

// Resumes the thread with this signal, and returns the status of waitpid for its next stop. It
// returns nothing if the thread has begun to wait in the scheduler instead.
std::optional<int> run_to_next_stop(Program& program, Thread& thread, int signal);

}  // namespace plumbline::programs::supervisor
