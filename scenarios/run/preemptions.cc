#include "scenarios/run/preemptions.h"

#include <set>
#include <string_view>

#include "nodes/base/for_terminal.h"
#include "nodes/base/parse_number.h"

namespace plumbline::scenarios {
namespace {

constexpr Key kPreemptionEnabled("preemption.enabled");

std::string describe_place(const sim::Preemption& one) {
  return for_terminal(one.function.empty() ? one.place : one.function + " (" + one.place + ")");
}

}  // namespace

// A supervisor preempts without asking, so it needs all overrides in advance.
Preemptions::Preemptions(KeyedRandom& random) : random_(random) {
  const std::string prefix = kPreemptionEnabled.text() + "/";
  for (const std::string& key : random.unused_overrides()) {
    if (!key.starts_with(prefix)) continue;
    const auto id = parse_number<std::uint32_t>(std::string_view(key).substr(prefix.size()));
    if (id && !random.enabled(kPreemptionEnabled.with(*id))) spared_.push_back(*id);
  }
}

std::optional<sim::PreemptionOrder> Preemptions::order_for(NodeId node, const Fault* fault) {
  if (fault == nullptr)
    return followed_.erase(node) != 0 ? std::optional(sim::PreemptionOrder{}) : std::nullopt;
  if (followed_.contains(node) && followed_.at(node) == fault->id) return std::nullopt;
  followed_[node] = fault->id;
  const Key key = Key("preemption.seed").with(fault->id).with(node).with(orders_[node]++);
  return sim::PreemptionOrder{random_.below(key, std::uint64_t{1} << 53), fault->amount, spared_};
}

void Preemptions::note(NodeId node, const sim::Preemption& preemption) {
  if (followed_.contains(node)) by_fault_[followed_.at(node)].push_back(preemption);
}

std::vector<std::string> Preemptions::places_of(std::uint32_t fault) const {
  if (!by_fault_.contains(fault)) return {};
  const std::vector<sim::Preemption>& all = by_fault_.at(fault);
  std::vector<std::string> places;
  std::set<std::string> seen;
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    if (const auto [place, is_new] = seen.insert(describe_place(*one)); is_new)
      places.push_back(*place);
  }
  return places;
}

std::vector<std::string> Preemptions::keys_of(std::uint32_t fault) const {
  if (!by_fault_.contains(fault)) return {};
  std::vector<std::string> keys;
  for (const sim::Preemption& one : by_fault_.at(fault))
    keys.push_back(kPreemptionEnabled.with(one.id).text());
  return keys;
}

}  // namespace plumbline::scenarios
