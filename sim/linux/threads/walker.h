#pragma once

#include <optional>
#include <set>
#include <string>

#include "sim/linux/threads/preemption_plan.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {

struct WalkEnd {
  enum Kind {
    kArrived,  // the thread stands before an instruction, and may be preempted there
    kGaveUp,   // the same, but at no particular one
    kStopped,  // as by run_to_next_stop(), whose result `stop` is
  };
  Kind kind = kArrived;
  std::optional<int> stop = {};
  int steps = 0;  // what it has cost, in single steps
};

Stopped cannot_preempt(const std::string& lack, const std::string& remedy);

// Whether the thread will go on at the instruction that its registers name.
bool can_walk(const Thread& thread);

// Moves the thread on by single steps, and by leaps to a breakpoint. The program cannot tell that
// from a free run, and the result is the same with and without `replay --strace`.
// It makes none of `vain_leaps`, and adds to them.
// REQUIRES: can_walk(thread), and no signal is to be delivered.
WalkEnd take_walk(Program& program, Thread& thread, const Walk& walk, std::set<Word>& vain_leaps);

}  // namespace plumbline::supervisor
