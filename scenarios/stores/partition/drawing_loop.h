#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <iterator>

#include "nodes/base/hash.h"
#include "scenarios/stores/partition/audit.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {

// A client whose operations need many random choices, and whose answers the audit judges.
// Release 0.3.0 had this class. New workloads derive from ChoosingLoop.
class DrawingLoop : public ClientLoop {
 public:
  explicit DrawingLoop(ClientContext context) : ClientLoop(context, Pace::kAfterAnswer) {}

 protected:
  // The choices of an operation follow from one keyed decision.
  void begin_draws(std::uint64_t n) {
    seed_ = context_.random.below(key_for("partition.choices", n), UINT32_MAX);
  }
  std::size_t below(std::size_t bound) { return (seed_ = combine(seed_, bound)) % bound; }
  bool one_in(std::size_t count) { return below(count) == 0; }
  const auto& any_of(const auto& all) {
    return *std::next(all.begin(), static_cast<std::ptrdiff_t>(below(all.size())));
  }

  Instant after_ms(std::int64_t time) const {
    return context_.world.clock.now() + milliseconds(time);
  }
  Instant deadline() const { return after_ms(context_.slot.spec.timeout_ms); }
  // Null in a run with real processes.
  PartitionAudit* audit() const {
    auto* const own = std::any_cast<PartitionAudit*>(&context_.recorder.reference());
    return own == nullptr ? nullptr : *own;
  }

 private:
  std::uint64_t seed_ = 0;
};

}  // namespace plumbline::scenarios
