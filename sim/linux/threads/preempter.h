#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/linux/protocol/lines.h"
#include "sim/linux/protocol/preemption/preemption.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/scheduler.h"
#include "sim/linux/threads/site_plan.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// An instruction such as `incl (%rax)` first reads and then writes, and another processor may write
// between the two. So a thread that is preempted there has read already.
struct HalfUpdate {
  Word address = 0;
  std::string bytes = {};
};

Stopped cannot_preempt(const std::string& lack, const std::string& remedy);

// Carries out the fault `preempt` for the threads of one Program.
//
// The scheduler switches threads only at system calls, so it cannot find a race between two
// instructions. This class stops a thread at *sites*: at Breakpoints in the program's own code,
// after a system call, and before an exit. The SitePlan decides whether the thread is held there,
// or gives way. Generated code has no breakpoints, so a Walk finds its sites by single steps.
//
// Order of calls, in each step: follow() if the simulator has a new order; run() for each turn of a
// thread, also while the fault is off; take_preemptions() for the answer.
//
// Invariants
//  1. Only the thread that the scheduler has picked is moved or held.
//  2. Breakpoints are armed, and walks begin, only at stops that the seed decides. So a thread
//  stops
//     at the same instruction in each replay.
//  3. When a thread goes on from a breakpoint, that one stays away until the next stop at which the
//     thread has a rival.
//  4. Each switch is reported once.
class Preempter {
 public:
  void follow(const sim::PreemptionOrder& order, Scheduler& scheduler);
  // Like run_to_next_stop(). It also returns nothing if it has preempted the thread.
  std::optional<int> run(Program& program, Thread& thread, int signal);
  // For a thread that the filter has stopped before the end of its process. Returns whether it is
  // held, and will make that call again.
  bool delay_exit(Program& program, Thread& thread);
  // Those since the last call.
  std::vector<sim::Preemption> take_preemptions() { return std::exchange(preemptions_, {}); }

 private:
  void prepare(Program& program, Thread& thread);
  // These two return whether the thread is preempted.
  bool visit_call(Program& program, Thread& thread);
  bool visit_breakpoint(Program& program, Thread& thread, Word address);
  std::optional<int> walk_or_run(Program& program, Thread& thread, bool may_stop);
  void preempt_at_site(Program& program, Thread& thread, const SitePlan::Switch& change);
  void preempt(Program& program, Thread& thread, const SitePlan::Switch& change);

  SitePlan plan_;
  std::map<std::uint64_t, std::int64_t> visits_of_calls_;  // in this wave
  std::vector<sim::Preemption> preemptions_;
  // The names of places with their callers, by the thread, its instruction and its stack pointer.
  std::map<std::tuple<ThreadId, Word, Word>, std::string> functions_;
};

}  // namespace plumbline::supervisor
