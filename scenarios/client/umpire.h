#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::scenarios {

// What a judge may overlook because of a fault. scenarios/run/excuses.cc has the terms of each.
enum class Excuse : std::uint8_t {
  kFailedRequest,
  kHaltForDiskError,
  kHaltForSpace,
  kNoSpace,
};

// What a simulated run tells its clients and judges about the faults.
class Umpire {
 public:
  virtual ~Umpire() = default;

  // Whether a fault excuses what `node` has done between `since` and now. If so, this use is
  // counted. Node zero stands for any node.
  virtual bool excuses(Excuse excuse, NodeId node, TrueTime since) = 0;
  // Counts a check that could not be made.
  virtual void skip(const std::string& check) = 0;

  // When the faults no longer explain a failure. Never, if the run has no last round.
  virtual TrueTime last_round() = 0;
  // Whether the client has sent a valid form of request before, but not in the last round.
  virtual bool has_forms_left(std::uint32_t client) = 0;
  // The client begins its operation `n`.
  virtual void note_operation(std::uint32_t /*client*/, std::uint64_t /*n*/) {}
  // An earlier operation that has sent such a form. Each is returned only once.
  virtual std::optional<std::uint64_t> next_to_repeat(std::uint32_t /*client*/) { return {}; }
};

}  // namespace plumbline::scenarios
