#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"
#include "nodes/base/unique_function.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// For so long, Trigger::at_own_node waits for the probe that the run has chosen. Then any will do.
inline constexpr Duration kChosenMomentWithin = seconds(1);

// A store node has reached a probe or a marked point.
struct Sighting {
  std::string probe;
  NodeId node;
  std::optional<NodeId> peer = {};  // the store node that it last received from or sent to
};

inline bool needs_moments(const Fault& fault) {
  return fault.trigger || family_of(fault.kind) == FaultFamily::kMoment;
}

inline bool holds_task(const Fault& fault) { return fault.trigger && fault.trigger->holds_task; }

// What a nemesis can do in a cluster whose code it sees running. Only the simulator offers this.
class Moments {
 public:
  virtual ~Moments() = default;

  // Calls `strike` between two events, when the fault's trigger has fired. That may never happen.
  virtual void await(const Fault& fault, UniqueFunction<void(const Sighting&)> strike) = 0;

  // For faults of FaultFamily::kMoment. The end releases all that the fault still holds back, and
  // also ends the wait of a trigger that would hold a task.
  virtual void begin(const Fault& fault) = 0;
  virtual void end(std::uint32_t fault) = 0;

  // The probe that has triggered the fault, or the marks and kinds of messages that it has
  // affected.
  virtual std::vector<std::string> met_by(std::uint32_t fault) const = 0;
  // The keys of the decisions that it affects the first single messages, tasks or paths.
  virtual std::vector<std::string> picks_of(std::uint32_t /*fault*/) const { return {}; }
};

}  // namespace plumbline::scenarios
