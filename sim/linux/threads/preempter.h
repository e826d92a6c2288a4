#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "sim/linux/protocol/preemption/preemption.h"
#include "sim/linux/threads/preemption_plan.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// Carries out the fault `preempt` for the threads of one Program.
//
// The scheduler switches threads only at system calls, so it cannot find a race between two
// instructions. This class stops a thread between calls. When a call returns, the PreemptionPlan
// may order a Walk: walker.h moves the thread on by a drawn number of instructions, and the
// scheduler then holds it there. When the hold ends, a sequel of the walk may go on from that
// place.
//
// Order of calls, in each step: follow() if the simulator has a new order; run() for each turn of a
// thread, also while the fault is off; take_preemptions() for the answer.
//
// Invariants
//  1. Only the thread that the scheduler has picked is moved or held.
//  2. A walk begins only at a stop that the seed decides, and never with a signal to deliver. So it
//     ends at the same instruction in each replay.
//  3. Each hold is reported once. A walk whose hold the shrinker has removed is still taken and
//     charged, so that the later walks stay the same.
class Preempter {
 public:
  void follow(sim::PreemptionOrder order, Nanos now) { plan_.follow(std::move(order), now); }
  // Like run_to_next_stop(). It also returns nothing if it has preempted the thread.
  std::optional<int> run(Program& program, Thread& thread, int signal);
  // Those since the last call.
  std::vector<sim::Preemption> take_preemptions() { return std::exchange(preemptions_, {}); }

 private:
  void preempt(Program& program, Thread& thread, const Walk& walk);

  PreemptionPlan plan_;
  std::vector<sim::Preemption> preemptions_;
};

}  // namespace plumbline::supervisor
