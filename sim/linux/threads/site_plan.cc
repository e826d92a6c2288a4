#include "sim/linux/threads/site_plan.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::supervisor {
namespace {

using Kind = symbols::Site::Kind;

constexpr Nanos kTimeOfCall = 250'000;  // what a call of a test program earns
constexpr Nanos kSavedTimeMax = 2'000'000'000;
constexpr Nanos kWaveTime = 100'000'000;
constexpr std::int64_t kStepsOfWaveMin = 250;

// In millionths of a step.
std::int64_t earnings_of(const sim::PreemptionOrder& order, Nanos time) {
  return std::min(time, kSavedTimeMax) * order.steps_per_second / 1'000;
}

}  // namespace

std::uint64_t Wave::draw(const char* purpose, std::uint64_t bound, std::uint64_t site) const {
  return combine(combine(key_, hash_name(purpose)), site) % bound;
}

Wave::Strategy Wave::strategy() const {
  using enum Strategy;
  constexpr std::array kMix = {kDelay, kDelay, kWalk, kPriorities};
  return kMix[draw("strategy", kMix.size())];
}

// Delays at many sites cancel each other, so the larger a module is, the smaller its share may be.
bool Wave::has(Kind kind, std::uint64_t address, std::uint64_t code_bytes) const {
  const bool has_memory = draw("has memory", 3) != 0;
  if (kind == Kind::kMemory && !has_memory) return false;
  if (strategy() != Strategy::kDelay)
    return kind == Kind::kSync || draw("has", 1 << draw("share", 4), address) == 0;
  const int shares = std::clamp(std::bit_width(code_bytes >> 11), 2, has_memory ? 7 : 4);
  return draw("has", 2 << draw("share", shares), address) == 0;
}

// The scheduler itself makes a random walk through the system calls.
bool Wave::has_call(std::uint64_t site) const {
  return strategy() == Strategy::kDelay ? draw("has calls", 2) == 0 && draw("has", 8, site) == 0
                                        : strategy() == Strategy::kPriorities;
}

std::int64_t Wave::quota(Kind kind, std::uint64_t site) const {
  if (strategy() == Strategy::kDelay) return 4 << 3 * draw("quota", 3, site);
  return kind == Kind::kSync ? 512 : 64;
}

bool Wave::switches(std::uint64_t site, std::int64_t visit) const {
  std::uint64_t one_in = 1;
  switch (strategy()) {
    case Strategy::kDelay:
      // A few of its visits, spread over the quota.
      if (draw("delays all", 3, site) == 0) one_in = 2 << 2 * draw("quota", 3, site);
      break;
    case Strategy::kWalk: one_in = 2 << draw("rate", 5); break;
    case Strategy::kPriorities: one_in = 8 << draw("rate", 6); break;
  }
  return draw("switches", one_in, combine(mix(site), visit)) == 0;
}

void SitePlan::follow(sim::PreemptionOrder order, Nanos now) {
  *this = {};
  order_ = std::move(order);
  now_ = now;
  age_of_wave_ = kWaveTime;
  // Most seeds of a test are cheap, so that there are many.
  const auto halvings = order_.earns_by_calls ? Wave(mix(order_.seed)).draw("budget", 4) : 0;
  budget_ = std::max(earnings_of(order_, kSavedTimeMax) >> halvings, kStepsOfWaveMin * kParts);
  hold_budget_ = hold_budget_max();
}

Nanos SitePlan::hold_budget_max() const { return order_.earns_by_calls ? 64'000'000 : 512'000'000; }

void SitePlan::advance(Nanos now, bool has_made_call) {
  PLUMB_ASSERT(is_on() && now >= now_);
  const Nanos passed = now - std::exchange(now_, now);
  const Nanos earning = !order_.earns_by_calls ? passed : has_made_call ? kTimeOfCall : 0;
  age_of_wave_ += earning;
  budget_ = std::min(budget_ + earnings_of(order_, earning),
                     std::max(earnings_of(order_, kSavedTimeMax), kStepsOfWaveMin * kParts));
  hold_budget_ = std::min(hold_budget_ + passed / 2, hold_budget_max());
}

bool SitePlan::renew_wave() {
  if (age_of_wave_ < kWaveTime || steps_left() < kStepsOfWaveMin) return false;
  age_of_wave_ = 0;
  wave_ = Wave(combine(mix(order_.seed), waves_++));
  return true;
}

bool SitePlan::keeps(const Wave& wave, Kind kind, std::uint64_t site, std::int64_t visits,
                     std::int64_t threads) const {
  constexpr std::int64_t kShareOfSite = 4;
  return visits < wave.quota(kind, site) + threads &&
         visits * kStepsOfVisit * kShareOfSite < steps_left();
}

// A server's other thread often needs a request from outside before it does anything. Python lets
// another thread in after 5 ms.
Nanos SitePlan::take_hold(const Wave& wave, std::uint64_t site) {
  constexpr std::array<Nanos, 8> kOfTests = {100, 400, 400, 1'600, 1'600, 6'400, 6'400, 25'600};
  const Nanos wanted = order_.earns_by_calls
                           ? 1'000 * kOfTests[wave.draw("hold", kOfTests.size(), site)]
                           : Nanos{250'000} << wave.draw("hold", 10, site);
  // While another thread is held anyway, this hold costs nothing.
  const Nanos paid = std::max<Nanos>(held_until_ - now_, 0);
  const Nanos hold = std::min(wanted, std::max(paid + hold_budget_ / 2, kHoldMin));
  hold_budget_ = std::max<Nanos>(hold_budget_ - std::max<Nanos>(hold - paid, 0), 0);
  held_until_ = std::max(held_until_, now_ + hold);
  return hold;
}

std::optional<SitePlan::Switch> SitePlan::unless_spared(std::uint64_t key, Nanos hold) const {
  const auto id = static_cast<std::uint32_t>(key >> 32);
  if (std::ranges::contains(order_.spared, id)) return std::nullopt;
  return Switch{id, hold};
}

std::optional<SitePlan::Switch> SitePlan::visit(const Wave& wave, std::uint64_t site,
                                                std::int64_t visit) {
  PLUMB_ASSERT(is_on());
  if (!wave.switches(site, visit)) return std::nullopt;
  charge(1);
  return unless_spared(combine(combine(wave.key(), site), visit),
                       wave.strategy() == Wave::Strategy::kDelay ? take_hold(wave, site) : 0);
}

std::optional<SitePlan::Switch> SitePlan::visit_exit(std::uint64_t thread) {
  PLUMB_ASSERT(is_on());
  if (wave_.draw("delays exit", 2, thread) != 0) return std::nullopt;
  return unless_spared(combine(~wave_.key(), thread), take_hold(wave_, thread));
}

}  // namespace plumbline::supervisor
