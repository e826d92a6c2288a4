#pragma once

#include <cstdint>
#include <optional>

#include "nodes/base/unique_function.h"
#include "nodes/world/world.h"
#include "sim/linux/protocol/preemption/preemption.h"

namespace plumbline::sim {

// The time in which a machine has power. Its node may be killed and started many times in it.
struct Boot {
  Incarnation first_start;  // of the node, which thereby names the boot
  // Each start gives the node's clock another origin. A time of that clock plus this offset is a
  // time of the machine's monotonic clock, which keeps its origin for the whole boot.
  Duration clock_offset;
};

// Before the node's clock shows `end`, no event is due but those that the present one adds, the
// node's timers fire on time, and its wall clock keeps its offset. The clock drifts from `anchor`
// on.
struct QuietSpan {
  Instant end;
  Instant anchor;
  std::int64_t drift_ppm;
};

// The Tasks of each simulated node. They add what a program of Linux can observe of kills and
// pauses, and what our own nodes must not rely on.
class OperatingSystem : public Tasks {
 public:
  static OperatingSystem& of(World& world) { return dynamic_cast<OperatingSystem&>(world.tasks); }

  virtual Boot boot() const = 0;
  virtual QuietSpan quiet_span() = 0;
  // The handler runs in an event of the node when a pause has ended.
  virtual void set_resume_handler(UniqueFunction<void()> handler) = 0;
  // For the fault `preempt`. The node passes each new order to its supervisor with the next step.
  virtual std::optional<PreemptionOrder> take_preemption_order() = 0;
  // Adds it to the trace, and to the effects of the fault.
  virtual void note_preemption(const Preemption& preemption) = 0;
};

}  // namespace plumbline::sim
