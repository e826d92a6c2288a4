// The part of Explainer that gives the operations, steps and edges of a finding, for its figure.

#include <algorithm>
#include <string>
#include <unordered_set>

#include "checker/history/store_text.h"
#include "checker/txn/explain.h"

namespace plumbline::checker::txn {
namespace {

std::string edge_name(EdgeKind kind) {
  switch (kind) {
    case EdgeKind::kWw: return "ww";
    case EdgeKind::kWr: return "wr";
    case EdgeKind::kRw: return "rw";
    case EdgeKind::kSession: return "session";
    default: return "real time";
  }
}

}  // namespace

void Explainer::involve(std::span<const Hop> hops, std::vector<std::uint32_t>& involved) const {
  std::unordered_set<std::uint32_t> known(involved.begin(), involved.end());
  const auto add = [&](std::uint32_t transaction) {
    if (known.insert(transaction).second) involved.push_back(transaction);
  };
  for (const Hop& hop : hops) {
    add(hop.from);
    add(hop.to);
  }
  for (const Ground::Place& place : places_of(hops)) add(place.transaction);
}

void Explainer::set_witness(Report& report, const std::vector<std::uint32_t>& involved) const {
  report.from = kNever;
  for (const std::uint32_t transaction : involved) {
    const std::uint32_t index = compiled_.transactions[transaction].index;
    const Operation& op = history_.operations[index];
    report.witness.push_back(index);
    report.from = std::min(report.from, op.invoked_at);
    report.to = std::max(report.to, op.returned_at == kNever ? op.invoked_at : op.returned_at);
  }
  std::ranges::sort(report.witness);
}

std::vector<CycleEdge> Explainer::edges_of(std::span<const Hop> hops) const {
  std::vector<CycleEdge> edges;
  for (const Hop& given : hops) {
    const Hop hop = grounds_.of(given).hop;
    edges.push_back({compiled_.transactions[hop.from].index, compiled_.transactions[hop.to].index,
                     edge_name(hop.kind),
                     why(hop, [this](std::uint32_t txn) { return index_name(txn); })});
    if (hop.from_step == kNone) continue;
    edges.back().from_step = position_of({hop.from, hop.from_step});
    edges.back().to_step = position_of({hop.to, hop.to_step});
  }
  return edges;
}

Explainer::Places Explainer::places_of(std::span<const Hop> hops) const {
  Places places;
  for (const Hop& hop : hops) {
    const Ground ground = grounds_.of(hop);
    if (ground.hop.from_step == kNone) continue;
    places.push_back({hop.from, ground.hop.from_step});
    places.push_back({hop.to, ground.hop.to_step});
    if (ground.shown_by) places.push_back(*ground.shown_by);
  }
  return places;
}

// Without a cycle, a finding is about what its transactions did to one key.
Explainer::Places Explainer::places_of(const Finding& finding) const {
  if (!finding.cycle.empty()) return places_of(finding.cycle);
  Places places;
  for (const std::uint32_t transaction : finding.transactions) {
    const Transaction& txn = compiled_.transactions[transaction];
    for (std::uint32_t step = txn.steps_begin; step < txn.steps_end; ++step) {
      if (compiled_.steps[step].key == finding.key) places.push_back({transaction, step});
    }
  }
  return places;
}

Lemma Explainer::lemma_of(const Versions::Order& order) const {
  Places places = places_of(order.path);
  places.push_back({order.path.front().from, grounds_.step_that_made(order.older)});
  places.push_back({order.path.back().to, grounds_.step_that_ends(order)});
  return {"Why " + order_claim(order), edges_of(order.path), cite(places)};
}

std::vector<CitedStep> Explainer::cite(Places places, const Contrast& also) const {
  const auto key_of = [&](const Ground::Place& place) { return compiled_.steps[place.step].key; };
  std::ranges::sort(places, {}, [&](const auto& one) { return std::pair(key_of(one), one.step); });
  places.erase(std::ranges::unique(places, {}, &Ground::Place::step).begin(), places.end());
  std::vector<CitedStep> cited;
  for (auto begin = places.begin(); begin != places.end();) {
    const auto on_key = std::ranges::equal_range(begin, places.end(), key_of(*begin), {}, key_of);
    Contrast contrast = also;
    for (const Ground::Place& place : on_key) contrast.add(compiled_.steps[place.step].value);
    for (const Ground::Place& place : on_key) {
      const std::uint32_t index = compiled_.transactions[place.transaction].index;
      const std::uint64_t position = position_of(place);
      cited.push_back(
          {index, position, txn_step_text(history_.operations[index], position, contrast)});
    }
    begin = on_key.end();
  }
  return cited;
}

// Compiled::steps lacks the reads of a transaction without an answer.
std::uint64_t Explainer::position_of(Ground::Place place) const {
  const Transaction& txn = compiled_.transactions[place.transaction];
  std::uint32_t earlier = place.step - txn.steps_begin;
  if (txn.outcome == Outcome::kOk) return earlier;
  const Values& steps = history_.operations[txn.index].arguments;
  std::uint64_t position = 0;
  while (steps[position].list()[0].text() == "r" || earlier-- > 0) ++position;
  return position;
}

}  // namespace plumbline::checker::txn
