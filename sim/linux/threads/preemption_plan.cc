#include "sim/linux/threads/preemption_plan.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::supervisor {

std::uint64_t Walk::draw(const char* purpose, std::uint64_t bound) const {
  return combine(key_, hash_name(purpose)) % bound;
}

// Laps get far in an interpreter, whose work has no calls or loops to leap over. But if the
// instruction does not come again, they end the walk and all its sequels.
int Walk::laps() const {
  if (key_ == first_key_ || first_key_ % 2 == 0 || draw("has laps", 4) != 0) return 0;
  return static_cast<int>(1 + draw("laps", 16 << draw("scale of laps", 5)));
}

int Walk::moves() const {
  const bool is_far = draw("is far", is_hasty_ ? 16 : 64) == 0;
  const std::uint64_t most = is_far ? 8'192 : 32 << draw("scale", 5);
  return static_cast<int>(1 + draw("moves", most));
}

// A walk that leaps always stays in the code that has made the system call, and in its callers. One
// that never leaps reaches the innermost functions, but only near the site.
bool Walk::leaps(int move) const {
  if (is_hasty_ && first_key_ / 2 % 3 != 0) return false;  // a thread of a test may be one call
  constexpr std::uint64_t kEighths[] = {0, 4, 7, 8};
  return combine(key_, move) % 8 < kEighths[draw("leaps", std::size(kEighths))];
}

// From 0.25 to 128 ms. Another thread often needs a request from outside before it does anything.
Nanos Walk::hold() const {
  return Nanos{250'000} << (is_hasty_ && draw("is short", 8) != 0 ? 0 : draw("hold", 10));
}

std::optional<Walk> Walk::sequel() const {
  if (draw("ends", is_hasty_ ? 32 : 2) == 0) return std::nullopt;
  Walk sequel = *this;
  sequel.key_ = combine(key_, hash_name("sequel"));
  return sequel;
}

void PreemptionPlan::follow(sim::PreemptionOrder order, Nanos now) {
  order_ = std::move(order);
  paid_until_ = now - kHeadStart;
  visits_ = 0;
  sites_.clear();
}

Nanos PreemptionPlan::time_for(std::int64_t steps) const {
  return steps * Nanos{1'000'000'000} / order_.steps_per_second;
}

std::optional<Walk> PreemptionPlan::visit(std::uint64_t site, Nanos now) {
  PLUMB_ASSERT(is_on());
  // 100 steps at first. A thousand calls earn 69,000 in all, and a million 690,000.
  if (is_hasty()) paid_until_ -= time_for(100'000) / (1'000 + visits_++);
  Site& state = sites_[site];
  const std::uint64_t key = combine(mix(order_.seed), site);
  const Walk walk(site, combine(key, state.walks), is_hasty());
  // Without this draw, the walks of a busy site would always take the first visits after a pause.
  constexpr std::uint64_t kEagerWalks = 8;
  // Some seeds of a test leave out most visits, or the start of its runtime would take all steps.
  const std::uint64_t one_in = is_hasty() && order_.seed / 2 % 2 == 0 ? 4 : 1;
  const bool is_drawn =
      combine(~key, state.visits++) % (one_in * (kEagerWalks + state.walks)) < kEagerWalks;
  if (!is_drawn || !can_afford(walk, now)) return std::nullopt;
  ++state.walks;
  return walk;
}

bool PreemptionPlan::can_afford(const Walk& walk, Nanos now) const {
  const auto site = sites_.find(walk.site());  // a sequel may be left from an earlier order
  return site != sites_.end() && site->second.spent < now - paid_until_;
}

void PreemptionPlan::charge(const Walk& walk, int steps, bool has_arrived) {
  PLUMB_ASSERT(is_on());
  const Nanos cost = std::max(time_for(steps), has_arrived ? 2 * walk.hold() : 0);
  sites_.at(walk.site()).spent += cost;
  paid_until_ += cost;
}

bool PreemptionPlan::is_spared(const Walk& walk) const {
  return std::ranges::count(order_.spared, walk.id()) > 0;
}

}  // namespace plumbline::supervisor
