#include "checker/txn/naming.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <span>
#include <utility>

#include "checker/txn/cycles.h"
#include "checker/txn/grounds.h"

namespace plumbline::checker::txn {
namespace {

// The first anomaly for which cycles_up_to() includes both.
Anomaly widest_of(Anomaly a, Anomaly b) {
  const auto variant = [](Anomaly cycle) {
    return std::to_underlying(cycle) - std::to_underlying(shape_of(cycle));
  };
  return static_cast<Anomaly>(std::to_underlying(std::max(shape_of(a), shape_of(b))) +
                              std::max(variant(a), variant(b)));
}

Anomaly anomaly_of_proof(const Grounds& grounds, const Refutation& proof) {
  Anomaly anomaly = Anomaly::kG0;
  for (const Refutation::Case& one : proof.cases)
    anomaly = widest_of(anomaly, anomaly_of(one.cycle));
  for (const Versions::Order& order : proof.orders)
    anomaly = widest_of(anomaly, anomaly_of(grounds.closed(order)));
  return anomaly;
}

bool has_shape(const Cycle& cycle, Anomaly anomaly) {
  return shape_of(anomaly_of(cycle)) == shape_of(anomaly);
}

// The cycle from the end of one hop to its beginning.
Cycle without_hop(Cycle cycle, std::size_t hop) {
  std::ranges::rotate(cycle, cycle.begin() + static_cast<std::ptrdiff_t>(hop) + 1);
  cycle.pop_back();
  return cycle;
}

// One of the first `count` hops, behind which there is a cycle of the anomaly's shape. The proof is
// shorter if the other hops do not need its order.
std::size_t hop_to_reverse(const Grounds& grounds, const Cycle& cycle, std::size_t count,
                           Anomaly anomaly) {
  const auto is_widest = [&](std::size_t order) {
    return has_shape(grounds.closed(grounds.order(order)), anomaly);
  };
  std::optional<std::size_t> found;
  for (std::size_t i = count; i-- > 0;) {
    const std::vector<std::size_t> orders = grounds.behind(std::span(&cycle[i], 1));
    if (std::ranges::none_of(orders, is_widest)) continue;
    if (!std::ranges::contains(grounds.behind(without_hop(cycle, i)), orders.back())) return i;
    found = i;
  }
  assert(found);
  return found.value_or(0);
}

void drop_unused_orders(const Compiled& history, const Versions& versions, Refutation& proof) {
  std::vector<Versions::Order> used;
  for (const std::size_t i : Grounds(history, versions, proof.orders).behind(proof.cases[0].cycle))
    used.push_back(std::move(proof.orders[i]));
  proof.orders = std::move(used);
}

// Each turn continues within the path of the order that it has reversed, so the turns end.
void turn_to_widest(const Compiled& history, const Versions& versions, Refutation& proof) {
  Cycle& cycle = proof.cases[0].cycle;
  for (std::size_t count = cycle.size();;) {
    drop_unused_orders(history, versions, proof);
    const Grounds grounds(history, versions, proof.orders);
    proof.anomaly = anomaly_of_proof(grounds, proof);
    if (has_shape(cycle, proof.anomaly)) return;
    const std::size_t hop = hop_to_reverse(grounds, cycle, count, proof.anomaly);
    const Versions::Order& order = grounds.order(grounds.of(cycle[hop]).order.value_or(0));
    Versions::Order opposite{order.newer, order.older, without_hop(cycle, hop)};
    count = order.path.size();
    cycle = grounds.closed(order);
    proof.orders.push_back(std::move(opposite));
  }
}

void put_widest_case_first(const Grounds& grounds, Refutation& proof) {
  proof.anomaly = anomaly_of_proof(grounds, proof);
  const auto widest = std::ranges::find_if(proof.cases, [&](const Refutation::Case& one) {
    return has_shape(one.cycle, proof.anomaly);
  });
  if (widest != proof.cases.end()) {
    std::rotate(proof.cases.begin(), widest, widest + 1);
    return;
  }
  const Versions::Order& order = *std::ranges::find_if(
      proof.orders, [&](const auto& one) { return has_shape(grounds.closed(one), proof.anomaly); });
  proof.cases.insert(proof.cases.begin(),
                     {{{order.newer, order.older, {}}}, grounds.closed(order)});
}

}  // namespace

Refutation named(const Compiled& history, const Versions& versions, Refutation proof) {
  if (proof.cases.size() == 1) {
    turn_to_widest(history, versions, proof);
  } else {
    put_widest_case_first(Grounds(history, versions, proof.orders), proof);
  }
  return proof;
}

}  // namespace plumbline::checker::txn
