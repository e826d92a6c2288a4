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

constexpr Nanos kTimeOfCall = 400'000;  // what a call of a test program earns
constexpr Nanos kSavedTimeMax = 2'000'000'000;
constexpr Nanos kWaveTime = 100'000'000;
constexpr std::int64_t kStepsOfHold = 4;  // it mostly ends a step of the simulator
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

// Delays at many sites cancel each other, so the larger a program is, the smaller its share may be.
bool Wave::has(Kind kind, std::uint64_t address, std::uint64_t code_bytes) const {
  const bool is_delay = strategy() == Strategy::kDelay;
  const bool is_sync = kind == Kind::kSync;
  if (!is_sync && draw("has memory", is_delay ? 3 : 2) == 0) return false;
  if (!is_delay) return is_sync || draw("has", 1 << draw("share", 4), address) == 0;
  const int shares = std::clamp(std::bit_width(code_bytes >> 11), 2, is_sync ? 4 : 7);
  return draw("has", (is_sparse() ? 8 : 2) << draw("share", shares), address) == 0;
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
      if (!is_sparse() && draw("delays all", 3, site) == 0)
        one_in = 2 << 2 * draw("quota", 3, site);
      break;
    case Strategy::kWalk: one_in = std::max(2, 1 << draw("rate", 5)); break;
    case Strategy::kPriorities: one_in = 8 << draw("rate", 6); break;
  }
  return draw("switches", one_in, combine(mix(site), visit)) == 0;
}

void SitePlan::follow(sim::PreemptionOrder order, Nanos now) {
  *this = {};
  order_ = std::move(order);
  now_ = now;
  // Most seeds of a test are cheap, so that there are many.
  const auto halvings = order_.earns_by_calls ? 1 + Wave(mix(order_.seed)).draw("budget", 4) : 0;
  budget_ = std::max(earnings_of(order_, kSavedTimeMax) >> halvings, kStepsOfWaveMin * kParts);
}

void SitePlan::advance(Nanos now, bool has_made_call) {
  PLUMB_ASSERT(is_on() && now >= now_);
  const Nanos passed = now - std::exchange(now_, now);
  const Nanos earning = !order_.earns_by_calls ? passed : has_made_call ? kTimeOfCall : 0;
  until_next_wave_ -= earning;
  budget_ = std::min(budget_ + earnings_of(order_, earning),
                     std::max(earnings_of(order_, kSavedTimeMax), kStepsOfWaveMin * kParts));
  debt_ = std::max<Nanos>(debt_ - passed / 2, 0);
}

bool SitePlan::renew_wave() {
  if (until_next_wave_ > 0 || steps_left() < kStepsOfWaveMin) return false;
  wave_ = Wave(combine(mix(order_.seed), waves_++));
  until_next_wave_ = kWaveTime << (order_.earns_by_calls ? wave_.draw("length", 4) : 0);
  return true;
}

// It changes slowly, so the first sites of a burst do not take the time of the later ones.
std::int64_t SitePlan::thinning() const {
  return 1 << std::min<Nanos>(debt_ / (order_.earns_by_calls ? 32'000'000 : 128'000'000), 30);
}

bool SitePlan::keeps(const Wave& wave, Kind kind, std::uint64_t site, std::int64_t visits,
                     std::int64_t threads) const {
  constexpr std::int64_t kShareOfSite = 8;
  const std::int64_t share = wave.strategy() == Wave::Strategy::kDelay ? thinning() : 1;
  return visits < wave.quota(kind, site) / share + threads && visits * kShareOfSite < steps_left();
}

// A server's other thread often needs a request from outside before it does anything. Python lets
// another thread in after 5 ms.
Nanos SitePlan::take_hold(const Wave& wave, std::uint64_t key) {
  const bool is_test = order_.earns_by_calls;
  const Nanos hold = wave.is_sparse() ? (is_test ? 12'800'000 : 64'000'000)
                     : is_test        ? Nanos{100'000} << 2 * wave.draw("hold", 4, key)
                                      : Nanos{250'000} << wave.draw("hold", 10, key);
  // While another thread is held anyway, this hold costs less.
  debt_ += hold - std::clamp<Nanos>(held_until_ - now_, 0, hold);
  held_until_ = std::max(held_until_, now_ + hold);
  return hold;
}

std::optional<SitePlan::Switch> SitePlan::unless_spared(std::uint64_t key, Nanos hold) const {
  const auto id = static_cast<std::uint32_t>(key >> 32);
  if (std::ranges::contains(order_.spared, id)) return std::nullopt;
  return Switch{id, hold};
}

std::optional<SitePlan::Switch> SitePlan::visit(const Wave& wave, std::uint64_t site,
                                                std::int64_t visit, int process) {
  PLUMB_ASSERT(is_on());
  if (!wave.switches(site, visit)) return std::nullopt;
  const std::uint64_t key = combine(combine(wave.key(), site), visit);
  const bool is_delay = wave.strategy() == Wave::Strategy::kDelay;
  if (is_delay && wave.draw("is thinned out", thinning(), key) != 0) return std::nullopt;
  charge(is_delay ? kStepsOfHold : 1);
  const std::uint64_t id = combine(key, process);
  if (!is_delay) return unless_spared(id, 0);
  // Equal holds keep all threads out of a site. Different ones vary the rounds of a loop.
  return unless_spared(id, take_hold(wave, wave.draw("varies", 3) == 0 ? key : site));
}

std::optional<SitePlan::Switch> SitePlan::visit_exit(std::uint64_t thread) {
  PLUMB_ASSERT(is_on());
  if (wave_.draw("delays exit", 2, thread) != 0) return std::nullopt;
  return unless_spared(combine(~wave_.key(), thread), take_hold(wave_, thread));
}

}  // namespace plumbline::supervisor
