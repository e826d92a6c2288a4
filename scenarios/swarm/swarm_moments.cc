#include "scenarios/swarm/swarm_moments.h"

#include <algorithm>
#include <initializer_list>

#include "scenarios/spec/fault_kinds.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/spec/timeouts.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kWindowsMax = 24;
constexpr std::int64_t kRushUsMin = 60'000;  // the clients must notice it, and be answered

// Times are in microseconds, as in a scenario file.
class MomentDraw {
 public:
  MomentDraw(const Scenario& scenario, const std::vector<FaultKind>& allowed, KeyedRandom& random)
      : scenario_(scenario),
        random_(random),
        end_(faults_end(scenario).ns / 1'000),
        timeout_((scenario.cluster.election_timeout_ms.low + grace_ms(scenario.cluster)) * 1'000) {
    using enum FaultKind;
    const auto allows = [&](std::initializer_list<FaultKind> kinds) {
      return std::ranges::find_first_of(allowed, kinds) != allowed.end();
    };
    for (const FaultKind kind : {kPartition, kPartition, kOneWayPartition, kPartialPartition, kClog,
                                 kSlowLink, kOneWayDelay, kResetConnections, kPause, kKill, kKill,
                                 kKillInDiskCall, kPowerLoss, kPowerLoss, kPowerLossAll}) {
      if (allows({kind})) triggered_.push_back(kind);
    }
    if (allows({kStall, kPause, kSlowProcessor})) lasting_.push_back(kStall);
    if (allows({kStall, kPause, kSlowProcessor})) rushes_.push_back(kStall);
    if (allows({kLateMessage, kDelay, kSlowLink, kOneWayDelay})) lasting_.push_back(kLateMessage);
    if (allows({kLateDuplicate, kDuplicate})) lasting_.push_back(kLateDuplicate);
    if (allows({kLostAnswer})) lasting_.push_back(kLostAnswer);
    // A mistake of an operator waits until all nodes have been up for a while.
    may_restart_ = allows({kKill, kPowerLoss, kDiskWriteError}) &&
                   std::ranges::none_of(scenario.faults, [](const Fault& one) {
                     return family_of(one.kind) == FaultFamily::kOperator;
                   });
    for (const FaultKind kind : {kPowerLoss, kPowerLoss, kPowerLoss, kPowerLossAll, kKill,
                                 kResetConnections, kResetConnections, kPartition}) {
      if (allows({kind}) && (may_restart_ || !shape_of(kind).has(FaultShape::kTakesDown)))
        strikes_.push_back(kind);
    }
    for (const Fault& fault : scenario.faults) id_ = std::max(id_, fault.id);
  }

  std::vector<Fault> run() {
    const std::int64_t count = between("count", scenario_.swarm->moments.value_or(kDefaultMoments));
    std::vector<Fault> faults;
    for (i_ = 0; i_ < count; ++i_) {
      if (!lasting_.empty() && (triggered_.empty() || one_in("lasts", 2))) {
        faults.push_back(draw_lasting(one_of("kind", lasting_)));
      } else if (!triggered_.empty()) {
        faults.push_back(draw_triggered(one_of("kind", triggered_)));
      }
    }
    if (has_extra("loses_answers")) faults.push_back(draw_lasting(FaultKind::kLostAnswer));
    if (has_extra("limits_disks")) faults.push_back(draw_limited_disks());
    if (has_variety("fails_calls") && may_restart_) faults.push_back(draw_failing_calls());
    // A second one turns on further marks, so that two unusual paths meet.
    if (has_variety("more_paths")) faults.push_back(draw_lasting(FaultKind::kUnusualPath));
    if (has_variety("windows")) add_windows(faults, strikes_);
    if (has_variety("rushes")) add_windows(faults, rushes_);
    return faults;
  }

 private:
  std::int64_t between(const char* what, Range range) {
    const Key key = Key("swarm.moment", what).with(static_cast<std::uint64_t>(i_));
    const auto span = static_cast<std::uint64_t>(range.high - range.low) + 1;
    return range.low + static_cast<std::int64_t>(random_.below(key, span));
  }
  template <class T>
  T one_of(const char* what, const std::vector<T>& all) {
    return all[static_cast<std::size_t>(between(what, {0, std::ssize(all) - 1}))];
  }
  bool one_in(const char* what, std::int64_t cases) { return between(what, {1, cases}) == 1; }

  bool has_extra(const char* what) {
    ++i_;
    const std::optional<Range>& ppm = scenario_.swarm->extras_ppm;
    return ppm && between(what, {1, 1'000'000}) <= ppm->low;
  }

  bool has_variety(const char* what) {
    ++i_;
    return between(what, {1, 1'000'000}) <= scenario_.swarm->variety_ppm.value_or(0);
  }

  Fault draw_failing_calls() {
    Fault fault = draw_lasting(FaultKind::kDiskCallError);
    fault.nodes = {static_cast<std::uint32_t>(between("node", {1, scenario_.cluster.nodes.low}))};
    return fault;
  }

  // A leader hands over to a node with space, so often no node has any.
  Fault draw_limited_disks() {
    Fault fault{.id = ++id_, .kind = FaultKind::kDiskFull, .amount = 2};
    const std::int64_t at = between("at", {end_ / 10, end_ * 2 / 3});
    fault.at = microseconds(at);
    fault.duration = microseconds(between("duration", {(end_ - at) / 4 + 1, end_ - at}));
    const std::int64_t nodes = scenario_.cluster.nodes.low;
    const std::int64_t count = one_in("all", 2) ? nodes : between("nodes", {1, nodes});
    for (std::uint32_t node = 1; node <= count; ++node) fault.nodes.push_back(node);
    return fault;
  }

  // Each kind at most once. Some begin with the run, whose first messages never occur again.
  Fault draw_lasting(FaultKind kind) {
    Fault fault{.id = ++id_, .kind = kind};
    std::erase(lasting_, fault.kind);
    const std::int64_t at = one_in("at_start", 2) ? 1 : between("at", {1, end_ / 2});
    fault.at = microseconds(at);
    fault.duration = microseconds(between("duration", {(end_ - at) / 2, end_ - at}));
    fault.amount =
        std::min(one_of("amount", amounts_of(fault.kind)), shape_of(fault.kind).amount_high);
    return fault;
  }

  std::vector<std::int64_t> amounts_of(FaultKind kind) const {
    if (kind == FaultKind::kStall) return {timeout_, 4 * timeout_, end_ / 5};
    if (kind == FaultKind::kLostAnswer) return {4 * timeout_, end_ / 8 + 1, end_ / 3 + 1};
    if (kind == FaultKind::kUnusualPath) return {50'000, 250'000, 750'000};
    if (kind == FaultKind::kDiskCallError) return {10'000, 25'000, 50'000};
    if (kind == FaultKind::kLateMessage) return {1, 2, 4};
    return {2, 6, 20};
  }

  // Each fault has other windows, and many of them never open. The faults are short, so that the
  // store gets on with its work between them.
  void add_windows(std::vector<Fault>& faults, const std::vector<FaultKind>& kinds) {
    const std::int64_t next = i_ + kWindowsMax + 1;
    std::int64_t left = kinds.empty() ? 0 : between("count", {kWindowsMax / 3, kWindowsMax});
    for (++i_; left > 0; --left, ++i_) {
      Fault& fault = faults.emplace_back(draw_triggered(one_of("kind", kinds)));
      fault.trigger->holds_task = true;
      fault.trigger->reached_max = 0;
      if (fault.kind == FaultKind::kStall) {
        fault.trigger = {.holds_task = true};
        fault.duration = microseconds(between("hold", {kRushUsMin, kRushUsMin + 2 * timeout_}));
        fault.amount = fault.duration.ns / 1'000;
      }
      fault.duration = std::min(fault.duration, microseconds(std::min(3 * timeout_, end_ / 6)));
    }
    i_ = next;
  }

  Fault draw_triggered(FaultKind kind) {
    Fault fault{.id = ++id_, .kind = kind};
    const FaultShape& shape = shape_of(fault.kind);
    fault.at = microseconds(draw_arming());
    if (shape.lasts != Lasts::kInstant) {
      const auto band = one_of<Range>(
          "band", {{1'000, timeout_}, {timeout_, 4 * timeout_}, {4 * timeout_, 16 * timeout_}});
      fault.duration = microseconds(std::min(between("duration", band), end_ / 6));
    }
    if (shape.targets != Targets::kAll) fault.nodes = {1};
    if (shape.targets == Targets::kPair) fault.nodes.push_back(2);
    if (shape.family == FaultFamily::kNetwork) {
      fault.amount = between("amount", {std::max(shape.amount_low, -4 * timeout_),
                                        std::min(shape.amount_high, 4 * timeout_)});
    }
    // A state often begins with its probe, and lasts for a few messages and syncs.
    const std::int64_t step = scenario_.network.latency_us.high + scenario_.disk.sync_us.high;
    const std::int64_t delay = between("delay", {0, std::min<std::int64_t>(3 * step, 1'000'000)});
    fault.trigger = {.reached_max = one_of<std::int64_t>("reached_max", {2, 8, 32, 0}),
                     .at_peer = shape.targets != Targets::kAll && one_in("at_peer", 3),
                     .delay = microseconds(one_in("at_once", 2) ? 0 : delay)};
    return fault;
  }

  // Rare states follow the beginning and the end of other faults.
  std::int64_t draw_arming() {
    const std::int64_t last = end_ * 2 / 3;
    std::vector<std::int64_t> edges;
    for (const Fault& fault : scenario_.faults) {
      for (const Duration edge : {fault.at, fault.at + fault.duration}) {
        if (edge >= microseconds(2) && edge <= microseconds(last))
          edges.push_back(edge.ns / 1'000 - 1);
      }
    }
    return edges.empty() || one_in("any_time", 3) ? between("at", {1, last})
                                                  : one_of("edge", edges);
  }

  const Scenario& scenario_;
  KeyedRandom& random_;
  std::int64_t end_;
  std::int64_t timeout_;
  std::vector<FaultKind> triggered_;  // a kind that appears twice is twice as likely
  std::vector<FaultKind> strikes_;    // likewise, for windows
  std::vector<FaultKind> rushes_;
  std::vector<FaultKind> lasting_ = {FaultKind::kUnusualPath};
  bool may_restart_ = false;
  std::uint32_t id_ = 0;
  std::int64_t i_ = 0;
};

}  // namespace

std::vector<Fault> draw_moments(const Scenario& scenario, const std::vector<FaultKind>& allowed,
                                KeyedRandom& random) {
  if (!scenario.swarm->moments && scenario.swarm->count.low == 0) return {};
  // An old copy is put back only when no other fault is near, which must be known in advance.
  if (std::ranges::count(scenario.faults, FaultKind::kOldCopy, &Fault::kind) != 0) return {};
  return MomentDraw(scenario, allowed, random).run();
}

}  // namespace plumbline::scenarios
