#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "sim/preemption/preemption.h"
#include "sim/supervisor/preemption_plan.h"

namespace plumbline::programs::supervisor {

class Program;
struct Thread;

// Carries out the fault `preempt` for the threads of one Program.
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

}  // namespace plumbline::programs::supervisor
