#include "scenarios/workload/timetable.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "nodes/base/parse_number.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookForFaultsEvery = milliseconds(10);
// A file can have any number, and the sum with the present time must not overflow.
constexpr std::uint64_t kListedNsMax = std::uint64_t{1} << 60;

}  // namespace

std::optional<Timetable> Timetable::find(const ClientContext& context, const Key& purpose) {
  if (context.random.enabled(kUnlistedOperations)) return std::nullopt;
  return Timetable(context.random, purpose.with(context.slot.id));
}

Timetable::Timetable(KeyedRandom& random, const Key& key) : random_(&random), key_(key) {
  const std::string prefix = key.text() + "/";
  for (const std::string& text : random.unused_overrides()) {
    if (!text.starts_with(prefix)) continue;
    const auto number = parse_number<std::uint64_t>(std::string_view(text).substr(prefix.size()));
    if (number) numbers_.insert(*number);
  }
}

std::optional<std::uint64_t> Timetable::find_next(std::uint64_t number) const {
  const auto next = numbers_.lower_bound(number);
  return next == numbers_.end() ? std::nullopt : std::optional(*next);
}

// A key that two overrides name is still unused after its draw, and a restart draws it again.
std::optional<std::uint64_t> Timetable::take(std::uint64_t number) {
  if (numbers_.erase(number) == 0) return std::nullopt;
  return random_->bits(key_.with(number).counted());
}

// The clock of the client drifts, so it approaches the true time in steps.
void await_listed_time(Yield& yield, const ClientContext& context, std::uint64_t ns) {
  World& world = context.world;
  const auto sleep = [&](Duration time) {
    world.tasks.sleep_until(yield, world.clock.now() + time);
  };
  const std::optional<TrueTime>& began = context.recorder.stages().faults_began;
  if (ns == 0) return;
  while (context.scenario.subject().has_hosts && !began && !context.faults_over)
    sleep(kLookForFaultsEvery);
  const TrueTime due = began.value_or(TrueTime()) +
                       nanoseconds(static_cast<std::int64_t>(std::min(ns, kListedNsMax)));
  for (TrueTime now = context.recorder.now(); now < due; now = context.recorder.now())
    sleep(std::max(microseconds(1), (due - now) - (due - now) / 64));
}

}  // namespace plumbline::scenarios
