#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include "reports/diagram/diagram.h"

namespace plumbline::reports {

// Where and when something happened. Places sort in the order of the run.
struct TracePlace {
  std::int64_t at_ns = 0;
  std::uint64_t event = 0;
  std::uint32_t node = 0;

  auto operator<=>(const TracePlace&) const = default;
};

struct TracedMessage {
  TracePlace sent;
  TracePlace ended;
  std::uint32_t receiver = 0;
  Diagram::Arrow arrow;  // without its events and its lane
};

// The messages and chunks of connections whose two ends the trace names, in the order of their
// ends. An arrival is never matched by guessing, because messages may overtake each other.
std::vector<TracedMessage> traced_messages(const RunFiles& run);

}  // namespace plumbline::reports
