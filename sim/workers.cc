#include "sim/workers.h"

#include <algorithm>
#include <utility>

#include "nodes/base/ledger_marks.h"
#include "sim/machine.h"
#include "sim/simulated_code.h"

namespace plumbline::sim {

// What the disk charges to the processor while `call` runs.
template <class Call>
Duration SimWorkers::time_of(Call&& call) {
  const WorkerScope scope;
  const Duration before = std::exchange(machine_.charged, {});
  call();
  return std::exchange(machine_.charged, before);
}

void SimWorkers::run(Yield& yield, UniqueFunction<void()> call) {
  if (!yield.can_suspend()) {
    const WorkerScope scope;
    return call();
  }
  engine_.interception.stall_at_port(yield, machine_, "before a worker call");
  const TrueTime done = engine_.now + time_of(call);
  engine_.post(done, machine_.owner(), [waker = yield.waker()] { waker.wake(); });
  yield.suspend();
  engine_.interception.stall_at_port(yield, machine_, "after a worker call");
}

void SimWorkers::post(const void* owner, UniqueFunction<void()> job) {
  jobs_.push_back(
      {owner, [job = std::move(job), counted = marks::hold("waiting jobs")]() mutable { job(); }});
  arm();
}

std::size_t SimWorkers::withdraw(const void* owner) {
  return std::erase_if(jobs_, [owner](const Job& job) { return job.owner == owner; });
}

bool SimWorkers::run_next() {
  if (jobs_.empty()) return false;
  Job job = std::move(jobs_.front());
  jobs_.pop_front();
  const Duration time = time_of(job.run);
  free_at_ = std::max(engine_.now, free_at_) + time;
  return true;
}

std::uint64_t SimWorkers::unique_bits() {
  return engine_.random.bits(
      Key("workers.id").with(machine_.id).with(machine_.incarnation).with(++ids_));
}

void SimWorkers::arm() {
  if (armed_ || jobs_.empty()) return;
  armed_ = true;
  engine_.post(std::max(engine_.now, free_at_), machine_.owner(), [this] {
    armed_ = false;
    if (engine_.now >= free_at_) run_next();
    arm();
  });
}

}  // namespace plumbline::sim
