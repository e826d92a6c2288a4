#include "scenarios/run/windows.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kWindowGroups = 64;
// A worker call makes all its disk calls in one event, so no hold can come between two of them.
constexpr std::uint64_t kDiskCallsBits = 6;
// Less than any message takes, so that the fault has begun before a client notices the crash.
constexpr Duration kLookForCrashEvery = microseconds(50);

}  // namespace

std::uint64_t Windows::group_of(std::string_view window) {
  const auto [known, is_new] = groups_.try_emplace(hash_name(window));
  if (is_new) known->second = cluster_.random().below(Key("window.group", window), kWindowGroups);
  return known->second;
}

void Windows::await(const Fault& fault, Strike strike) {
  const std::string& named = fault.trigger->probe;
  waiting_.emplace(named.empty() ? fault.id % kWindowGroups : group_of(named),
                   Aimed{fault, std::move(strike)});
}

sim::Hold* Windows::meet(NodeId node, std::string_view window, std::uint64_t number) {
  if (waiting_.empty()) return nullptr;
  const auto [first, end] = waiting_.equal_range(group_of(window));
  const auto found = std::find_if(first, end, [&](const auto& entry) {
    const Fault& fault = entry.second.fault;
    const Trigger& trigger = *fault.trigger;
    if (trigger.at_own_node && !std::ranges::contains(fault.nodes, node.value)) return false;
    if (trigger.reached_max != 0 && std::cmp_greater(number, trigger.reached_max)) return false;
    if (!trigger.probe.empty()) return trigger.probe == window;
    // Several steps of one task may share a name, and each of them may be the one.
    const Key key = Key("window.hit", window).with(fault.id).with(number);
    return cluster_.random().below(key, 1 + std::bit_width(number)) == 0;
  });
  if (found == end) return nullptr;
  Aimed aimed = std::move(waiting_.extract(found).mapped());
  aimed.seen = {std::string(window), node};
  return open(std::move(aimed));
}

sim::Hold* Windows::open(Aimed aimed) {
  const Fault& fault = aimed.fault;
  const std::uint32_t id = fault.id;
  KeyedRandom& random = cluster_.random();
  const bool ends_node = fault.kind == FaultKind::kKill || fault.kind == FaultKind::kPowerLoss ||
                         fault.kind == FaultKind::kPowerLossAll;
  const bool crashes_in_call = ends_node && !fault.trigger->at_peer &&
                               fault.trigger->delay.ns > 0 &&
                               random.below(Key("window.in_call").with(id), 2) == 0;
  if (crashes_in_call) {
    const std::uint64_t bits = random.between(Key("window.bits").with(id), 1, kDiskCallsBits);
    cluster_.simulation().crash_in_disk_call(
        aimed.seen.node, sim::CrashKind::kProcess,
        random.below(Key("window.calls").with(id), std::uint64_t{1} << bits));
  }
  if (fault.kind == FaultKind::kStall) ++cluster_.recorder().stages().rushes;
  aimed.crashes_in_call = crashes_in_call;
  aimed.due = cluster_.now() + fault.trigger->delay;
  open_.emplace(id, std::move(aimed));
  cluster_.at(cluster_.now(), [this, id] { strike_when_due(id); });
  return crashes_in_call ? nullptr : holds_.add({id}, {}, std::nullopt);
}

void Windows::strike_when_due(std::uint32_t fault) {
  const auto found = open_.find(fault);
  if (found == open_.end()) return;
  Aimed& aimed = found->second;
  const TrueTime now = cluster_.now();
  if (now < aimed.due && cluster_.is_up(aimed.seen.node)) {
    return cluster_.at(aimed.crashes_in_call ? now + kLookForCrashEvery : aimed.due,
                       [this, fault] { strike_when_due(fault); });
  }
  // The fault may end within this call.
  const bool goes_on_holding = aimed.fault.kind == FaultKind::kStall;
  std::exchange(aimed.strike, {})(Sighting(aimed.seen));
  if (!goes_on_holding) end(fault);
}

void Windows::end(std::uint32_t fault) {
  std::erase_if(waiting_, [fault](const auto& entry) { return entry.second.fault.id == fault; });
  const auto entry = open_.extract(fault);
  if (!entry) return;
  const Aimed& aimed = entry.mapped();
  if (aimed.fault.kind == FaultKind::kStall) --cluster_.recorder().stages().rushes;
  // A crash cannot be called off, so it comes now.
  if (aimed.crashes_in_call && aimed.strike) cluster_.kill(aimed.seen.node);
  holds_.release_all_of(fault);
}

}  // namespace plumbline::scenarios
