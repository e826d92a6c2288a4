#include "scenarios/swarm/swarm_squeeze.h"

#include <algorithm>
#include <span>
#include <utility>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/timeouts.h"
#include "scenarios/swarm/swarm.h"

namespace plumbline::scenarios {
namespace {

// A kind of fault that can play a role in a squeeze.
struct Means {
  FaultKind kind;
  std::uint64_t weight;
  Range amount = 0;
};

constexpr Means kToLag[] = {{FaultKind::kPartition, 6},       {FaultKind::kOneWayPartition, 2, 1},
                            {FaultKind::kLoss, 1, 1'000'000}, {FaultKind::kKill, 2},
                            {FaultKind::kPowerLoss, 1},       {FaultKind::kPause, 1}};
// Kinds that take data away, or move it, need the redundancy most.
constexpr Means kToHarm[] = {
    {FaultKind::kWipe, 12},        {FaultKind::kWipeAndRejoin, 12}, {FaultKind::kEmptied, 12},
    {FaultKind::kMissingFile, 4},  {FaultKind::kStaleRead, 4, 1},   {FaultKind::kReplaceMember, 6},
    {FaultKind::kRemoveMember, 6}, {FaultKind::kAddMember, 4},      {FaultKind::kPowerLoss, 6},
    {FaultKind::kKill, 2},         {FaultKind::kTerminate, 1},      {FaultKind::kDiskFull, 1}};
constexpr Means kToSlow[] = {{FaultKind::kDelay, 6, {50'000, 1'500'000}},
                             {FaultKind::kOneWayDelay, 3, {50'000, 1'500'000}},
                             {FaultKind::kClog, 4},
                             {FaultKind::kPause, 4},
                             {FaultKind::kDiskSlow, 2, {5'000, 30'000}},
                             {FaultKind::kSlowProcessor, 1, 1},
                             {FaultKind::kPartition, 2}};

constexpr std::uint64_t kFaultsPerSqueeze = 3;
constexpr std::uint64_t kSqueezesMax = 3;
constexpr std::int64_t kSqueezeMsMin = 2'000;

class SqueezeDraw {
 public:
  SqueezeDraw(const Scenario& scenario, const std::vector<std::uint32_t>& doomed,
              KeyedRandom& random)
      : cluster_(scenario.cluster),
        doomed_(doomed),
        random_(random),
        allowed_(allowed_kinds(scenario)) {
    std::erase_if(allowed_, [&](FaultKind kind) {
      return may_cost_the_node(kind) && (doomed.empty() || scenario.swarm->damage_once);
    });
  }

  // Adds squeeze number `n`, which lies within the n-th period of this length.
  void add(std::uint64_t n, std::int64_t period_ms, std::vector<Fault>& faults) {
    n_ = n;
    const Means* const lag = pick("lag", kToLag);
    const Means* const harm = pick("harm", kToHarm);
    const Means* const slow = pick("slow", kToSlow);
    if (lag == nullptr || harm == nullptr || slow == nullptr) return;

    const std::int64_t timeout = cluster_.election_timeout_ms.low;
    const std::int64_t begin = static_cast<std::int64_t>(n) * period_ms;
    const std::int64_t turn = begin + between("turn", {period_ms / 3, period_ms / 2});
    const auto add_fault = [&](const Means& means, std::vector<std::uint32_t> nodes, Range ms) {
      const std::int64_t from = std::max(ms.low, begin + period_ms / 10);
      faults.push_back({.kind = means.kind,
                        .at = milliseconds(from),
                        .duration = milliseconds(std::min(ms.high, begin + period_ms) - from),
                        .nodes = std::move(nodes),
                        .amount = means.amount.low});
    };
    // Long enough for an election, and for writes after it.
    const Range long_ms(grace_ms(cluster_) + 4 * timeout, grace_ms(cluster_) + 20 * timeout);
    const std::int64_t harmed_until = turn + between("harm_ms", {2, 3 * timeout});
    const Roles roles = draw_roles(may_cost_the_node(harm->kind));
    add_fault(*lag, roles.lagging,
              {turn - between("lag_ms", long_ms), between("return", {turn, harmed_until})});
    add_fault(*harm, {roles.harmed}, {turn, harmed_until});
    add_fault(
        *slow, roles.slow,
        {turn - between("lead_ms", {0, timeout / 4}), harmed_until + between("slow_ms", long_ms)});
    faults.back().amount = between("amount", slow->amount);
  }

 private:
  struct Roles {
    std::vector<std::uint32_t> lagging;
    std::uint32_t harmed = 0;
    std::vector<std::uint32_t> slow;
  };

  Key key(const char* what) const { return Key("swarm.squeeze", what).with(n_); }
  std::int64_t between(const char* what, Range range) {
    const auto span = static_cast<std::uint64_t>(range.high - range.low) + 1;
    return range.low + static_cast<std::int64_t>(random_.below(key(what), span));
  }

  const Means* pick(const char* role, std::span<const Means> all) {
    std::vector<const Means*> lots;
    for (const Means& means : all) {
      if (std::ranges::count(allowed_, means.kind) > 0)
        lots.insert(lots.end(), means.weight, &means);
    }
    return lots.empty() ? nullptr : lots[random_.below(key(role), lots.size())];
  }

  // Where all nodes have all data, it takes the largest minority and all others to leave only the
  // harmed node between two quorums. Where each key has a few owners, single nodes are enough.
  Roles draw_roles(bool harms_doomed) {
    Roles roles;
    const auto nodes = static_cast<std::uint32_t>(cluster_.nodes.low);
    roles.harmed = harms_doomed ? doomed_[random_.below(key("harmed"), doomed_.size())]
                                : static_cast<std::uint32_t>(between("harmed", {1, nodes}));
    std::vector<std::uint32_t> others;
    for (std::uint32_t node = 1; node <= nodes; ++node) {
      if (node == roles.harmed) continue;
      others.push_back(node);
      std::swap(others.back(), others[random_.below(key("order").with(node), others.size())]);
    }
    const bool takes_all = random_.chance(key("all"), 600'000);
    const auto middle = others.begin() + (takes_all ? (nodes - 1) / 2 : 1);
    roles.lagging.assign(others.begin(), middle);
    roles.slow.assign(middle, takes_all ? others.end() : middle + 1);
    return roles;
  }

  const ClusterSpec& cluster_;
  const std::vector<std::uint32_t>& doomed_;
  KeyedRandom& random_;
  std::vector<FaultKind> allowed_;
  std::uint64_t n_ = 0;
};

}  // namespace

std::vector<Fault> draw_squeezes(const Scenario& scenario, const std::vector<std::uint32_t>& doomed,
                                 std::uint64_t faults_max, KeyedRandom& random) {
  const std::int64_t end_ms = faults_end(scenario).ns / milliseconds(1).ns;
  const std::uint64_t most = std::min({kSqueezesMax, faults_max / kFaultsPerSqueeze,
                                       static_cast<std::uint64_t>(end_ms / kSqueezeMsMin)});
  const auto ppm = static_cast<std::uint64_t>(scenario.swarm->squeeze_ppm);
  if (most == 0 || scenario.cluster.nodes.low < 3) return {};
  if (!random.chance(Key("swarm.squeezed"), ppm)) return {};
  const std::uint64_t count = 1 + random.below(Key("swarm.squeezes"), most);
  SqueezeDraw squeezes(scenario, doomed, random);
  std::vector<Fault> faults;
  for (std::uint64_t n = 0; n < count; ++n) {
    squeezes.add(n, end_ms / static_cast<std::int64_t>(count), faults);
  }
  return faults;
}

}  // namespace plumbline::scenarios
