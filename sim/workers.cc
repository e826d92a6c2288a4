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
  const End end{done, machine_.disk_faults.slow_percent};
  post_end(waits_.insert(waits_.end(), Wait{end, yield.waker()}));
  yield.suspend();
  engine_.interception.stall_at_port(yield, machine_, "after a worker call");
}

// A client may also leave during the stall before the call. The call then finds its cancellation,
// as a real one does in the middle.
bool SimWorkers::run_for_client(Yield& yield, ClientWork kind, const Cancellation& cancellation,
                                UniqueFunction<void()> call) {
  fiber::Turns& turns = turns_.at(static_cast<std::size_t>(kind));
  const auto turn = yield.can_suspend() ? turns.take(yield, cancellation) : nullptr;
  return Workers::run_for_client(yield, kind, cancellation, std::move(call));
}

void SimWorkers::post_end(std::list<Wait>::iterator wait) {
  wait->event = engine_.post(wait->end.at, machine_.owner(), [this, wait] {
    const fiber::Waker waker = wait->waker;
    waits_.erase(wait);
    waker.wake();
  });
}

bool SimWorkers::bring_forward(End& end) const {
  const std::uint64_t percent = machine_.disk_faults.slow_percent;
  if (end.at <= engine_.now || end.slow_percent <= percent) return false;
  const Duration per_percent = (end.at - engine_.now) / static_cast<std::int64_t>(end.slow_percent);
  end = {engine_.now + per_percent * static_cast<std::int64_t>(percent), percent};
  return true;
}

void SimWorkers::speed_changed() {
  for (auto wait = waits_.begin(); wait != waits_.end(); ++wait) {
    if (!bring_forward(wait->end)) continue;
    engine_.queue.cancel(wait->event);
    post_end(wait);
  }
  if (!bring_forward(last_job_) || !armed_ || !engine_.queue.cancel(*armed_)) return;
  armed_.reset();
  arm();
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
  last_job_ = {std::max(engine_.now, last_job_.at) + time, machine_.disk_faults.slow_percent};
  return true;
}

std::uint64_t SimWorkers::unique_bits() {
  return engine_.random.bits(
      Key("workers.id").with(machine_.id).with(machine_.incarnation).with(++ids_));
}

void SimWorkers::arm() {
  if (armed_ || jobs_.empty()) return;
  armed_ = engine_.post(std::max(engine_.now, last_job_.at), machine_.owner(), [this] {
    armed_.reset();
    if (engine_.now >= last_job_.at) run_next();
    arm();
  });
}

}  // namespace plumbline::sim
