#include "scenarios/swarm/occasional_faults.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/swarm/service_faults.h"

namespace plumbline::scenarios {
namespace {

using enum FaultKind;

constexpr std::uint64_t kHalfPpm = 500'000;
// Of a failed sync, and of a loss of power on a slow disk. Each hits only one moment, at which a
// wrong server often has nothing to lose.
constexpr int kRepetitions = 4;
constexpr std::int64_t kSlowPercent = 20'000;

Key occasional_key(const char* what) { return Key("swarm.occasional", what); }

// In exactly `seeds` of each five.
bool is_on(const char* what, std::uint64_t seed, std::uint64_t seeds) {
  constexpr std::uint64_t kRound = 5;
  KeyedRandom of_round((seed - 1) / kRound);
  return (seed + of_round.below(occasional_key(what), kRound)) % kRound < seeds;
}

std::vector<FaultKind> draw_kinds(const std::vector<FaultKind>& allowed, KeyedRandom& random) {
  std::vector<FaultKind> on;
  for (const FaultKind kind : allowed) {
    if (kind == kPreempt || kind == kCrashAtCall || !is_occasionally_on(kind, random.seed()))
      continue;
    const std::uint64_t place = random.below(occasional_key(name_of(kind)), on.size() + 1);
    on.insert(on.begin() + static_cast<std::ptrdiff_t>(place), kind);
  }
  std::vector<FaultKind> kinds;
  for (const FaultKind kind : on) {
    const bool is_repeated = kind == kDiskSyncError || kind == kDiskSlow;
    for (int i = 0; i < (is_repeated ? kRepetitions : 1); ++i) {
      kinds.push_back(kind);
      if (kind == kDiskSlow) kinds.push_back(kPowerLoss);
    }
  }
  if (std::ranges::none_of(on, fails_calls)) return kinds;
  if (random.chance(occasional_key("restarts"), kHalfPpm)) kinds.push_back(kKill);
  kinds.push_back(kPowerLoss);
  if (std::ranges::count(on, kDiskFull) > 0) kinds.push_back(kDiskFull);
  return kinds;
}

// Only a wrong clock and a slow disk need time. An error waits for a call, and the fault after a
// restart waits for the recovery.
Duration draw_length(FaultKind kind, const Pacing& pacing, KeyedRandom& random, const Key& key) {
  const auto longest_ms = static_cast<std::uint64_t>(pacing.length_ms.high);
  const std::uint64_t ms = kind == kClockStep  ? random.between(key, longest_ms / 2, longest_ms)
                           : kind == kDiskSlow ? random.between(key, longest_ms / 8, longest_ms / 4)
                                               : random.between(key, 0, longest_ms / 8);
  return milliseconds(std::max<std::int64_t>(1, static_cast<std::int64_t>(ms)));
}

// Errors of a few calls let the next ones succeed, which a server must not take for a repair. The
// clock goes back by 2 s to about half an hour.
std::int64_t draw_amount(FaultKind kind, KeyedRandom& random, const Key& key) {
  if (kind == kDiskSlow) return kSlowPercent;
  if (kind == kClockStep) return -(std::int64_t{2'000} << random.below(key, 11));
  if (shape_of(kind).evidence != Evidence::kFailedCall) return 0;
  return random.chance(key, kHalfPpm) ? 1'000'000 : 200'000;
}

}  // namespace

bool is_occasionally_on(FaultKind kind, std::uint64_t seed) {
  return is_on(name_of(kind), seed, 2);
}

void add_occasional_faults(Scenario& drawn, KeyedRandom& random) {
  const ServerSpec& server = *drawn.program->server;
  const Pacing& pacing = *server.pacing;
  const std::vector<std::uint32_t> nodes = exposed_nodes(drawn, random.seed());
  const std::vector<std::uint32_t> disks = exposed_disks(drawn, random.seed());
  const std::uint32_t node = nodes[random.below(occasional_key("node"), nodes.size())];
  const std::uint32_t writer = disks.empty() || std::ranges::contains(disks, node)
                                   ? node
                                   : disks[random.below(occasional_key("disk"), disks.size())];
  std::vector<FaultKind> allowed = server.occasional_faults;
  if (disks.empty())
    std::erase_if(allowed, [](FaultKind kind) { return family_of(kind) == FaultFamily::kDisk; });
  Duration end;
  std::uint32_t id = 0;
  for (const Fault& fault : drawn.faults) {
    end = std::max(end, fault.at + fault.duration);
    id = std::max(id, fault.id);
  }
  bool follows_slow_disk = false;
  for (const FaultKind kind : draw_kinds(allowed, random)) {
    const Key key = occasional_key("fault").with(++id);
    Fault fault{.id = id,
                .kind = kind,
                .at = end + milliseconds(pacing.interval_ms.low),
                .duration = draw_length(kind, pacing, random, key.of("swarm.length")),
                .nodes = {kind == kClockStep ? node : writer},
                .amount = draw_amount(kind, random, key.of("swarm.amount"))};
    if (std::exchange(follows_slow_disk, kind == kDiskSlow)) {
      fault.at = end - microseconds(500);
    } else if (pacing.await_recovery_ms > 0) {
      fault.await_recovery_ms = pacing.await_recovery_ms;
    }
    if (pacing.await_effect_ms > 0 && fails_calls(kind))
      fault.await_effect_ms = pacing.await_effect_ms;
    end = fault.at + fault.duration;
    const bool is_demanded = std::ranges::count(drawn.faults, kind, &Fault::kind) > 0;
    if (!is_demanded && std::ranges::count(drawn.drawn_kinds, kind) == 0)
      drawn.drawn_kinds.push_back(kind);
    drawn.faults.push_back(std::move(fault));
    const Duration excess = end - faults_end(drawn);
    if (excess.ns > 0) drawn.duration_ms += excess.ns / 1'000'000 + 1 + pacing.interval_ms.low;
  }
}

void add_crashes_at_calls(Scenario& drawn, KeyedRandom& random) {
  struct Place {
    const char* only;
    bool is_drawn;
    int faults;
  };
  const std::uint64_t seed = random.seed();
  const Place places[] = {{kInFirstStart, boots_anew(seed), 1},
                          {kInRecovery, is_on(kInRecovery, seed, 2), 2},
                          {"", is_on("", seed, 3), 2}};
  const bool is_named = std::ranges::count(drawn.faults, kCrashAtCall, &Fault::kind) > 0;
  if (!is_named && std::ranges::count(drawn.program->server->occasional_faults, kCrashAtCall) == 0)
    return;
  if (!is_named) drawn.drawn_kinds.push_back(kCrashAtCall);
  std::uint32_t id = 0;
  for (Fault& fault : drawn.faults) {
    id = std::max(id, fault.id);
    fault.insists = fault.insists || fault.kind == kCrashAtCall;
  }
  const std::vector<std::uint32_t> all = exposed_nodes(drawn, random.seed());
  std::vector<Fault> added;
  for (const auto& [only, is_drawn, faults] : places) {
    // Entrypoints are written for a setup without faults, like the function `setup` of a script.
    if (std::string_view(only) == kInFirstStart && drawn.subject().has_images) continue;
    for (int i = 0; i < faults && (is_named || is_drawn); ++i) {
      const Key key = occasional_key("fault").with(++id);
      added.push_back(
          {.id = id,
           .kind = kCrashAtCall,
           .duration = milliseconds(1 + static_cast<std::int64_t>(random.below(key, 100))),
           .nodes = all,
           .only = only});
      if (added.back().only != kInFirstStart) continue;
      // Otherwise the node that starts first would always be the one.
      added.back().nodes = {all[random.below(key.of("swarm.node"), all.size())]};
      // The seeds that boot anew are seven apart, so their numbers might all pick the same call.
      if (!is_named) added.back().amount = -1 - static_cast<std::int64_t>(seed / 8 % 1'000'000);
    }
  }
  drawn.faults.insert(drawn.faults.begin(), added.begin(), added.end());
}

}  // namespace plumbline::scenarios
