#include "nodes/etcd/maintenance/space.h"

#include <algorithm>
#include <utility>

#include "nodes/etcd/state/machine.h"

namespace plumbline::etcd {
namespace {

constexpr std::int64_t kRestPerMeasurement = 100;
// Earlier rest counts too, because a compaction changes the size several times in a row.
constexpr Duration kSavedRestMax = seconds(1000);

}  // namespace

Space::Space(World& world, const replica::Group& group, MaintenanceOptions options)
    : world_(world),
      group_(group),
      options_(std::move(options)),
      rests_until_(world.clock.now() - kSavedRestMax) {}

Space::Sizes Space::sizes() {
  const Machine& machine = machine_of(group_);
  Sizes now{.all = machine.bytes(), .limit = options_.quota_bytes};
  if (now.limit == 0 && options_.free_bytes) now.limit = now.all + options_.free_bytes();
  // Since the measurement, growth counts as in use, and shrinking as the end of unused space.
  const std::uint64_t growth = now.all - std::min(now.all, measured_.all);
  now.in_use = std::min(now.all, measured_.in_use + growth);
  // Only a compaction erases versions.
  const bool may_differ = machine.compacted() > 0 && now.all != measured_.all;
  if (may_differ && machine.engine() != nullptr && world_.clock.now() >= rests_until_ &&
      !std::exchange(is_measuring_, true)) {
    has_measured_.clear();
    world_.tasks.spawn("space", [this](Yield& yield) { measure(yield); });
  }
  return now;
}

void Space::refresh(Yield& yield, Instant limit) {
  sizes();
  await_measurement(yield, limit);
}

void Space::await_measurement(Yield& yield, Instant limit) {
  if (is_measuring_) has_measured_.wait_until(yield, world_.tasks, limit);
}

// After an error the last figures stay. Requests report a damaged table when they need it.
void Space::measure(Yield& yield) {
  const Instant begun = world_.clock.now();
  const Result<storage::Engine::Usage> usage = machine_of(group_).engine()->measure_usage(yield);
  if (usage) measured_ = {.all = usage->bytes, .in_use = usage->bytes_in_use};
  const Instant now = world_.clock.now();
  rests_until_ = std::max(rests_until_, now - kSavedRestMax) + (now - begun) * kRestPerMeasurement;
  is_measuring_ = false;
  has_measured_.set();
}

}  // namespace plumbline::etcd
