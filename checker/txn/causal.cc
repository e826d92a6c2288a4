#include "checker/txn/causal.h"

#include <algorithm>
#include <iterator>
#include <queue>
#include <set>
#include <unordered_map>
#include <utility>

namespace plumbline::checker::txn {
namespace {

constexpr unsigned kCausalKinds = bit(EdgeKind::kWr) | bit(EdgeKind::kSession);

bool is_causal(Graph::Edge edge) { return (kCausalKinds & bit(edge.kind())) != 0; }

}  // namespace

struct CausalPast::Chain {
  struct Write {
    std::uint32_t place = 0;  // Of the writer in the chain, from 1.
    std::uint32_t version = 0;
  };

  // Among the first `count` writers; nullptr if none of them wrote the key.
  const Write* last_write(std::uint32_t key, std::uint32_t count) const {
    const auto found = writes.find(key);
    if (found == writes.end()) return nullptr;
    const auto after = std::ranges::upper_bound(found->second, count, {}, &Write::place);
    return after == found->second.begin() ? nullptr : &*std::prev(after);
  }

  std::uint32_t length = 0;
  std::unordered_map<std::uint32_t, std::vector<Write>> writes;  // By key.
};

CausalPast::CausalPast(const Compiled& history, const Versions& versions)
    : history_(history),
      versions_(versions),
      graph_(history, versions),
      components_(graph_, kCausalKinds),
      has_chain_(graph_.transactions(), false),
      seen_(graph_.transactions(), 0) {
  const std::vector<std::uint32_t>& order = components_.order();
  for (auto node = order.rbegin(); node != order.rend() && !missed_write_; ++node) {
    if (!graph_.is_auxiliary(*node) && needs_chain(*node)) follow_chain(*node);
  }
}

// Visits each transaction after its past. A writer joins the chain if it has seen all of it.
void CausalPast::follow_chain(std::uint32_t first) {
  Chain chain;
  std::vector<std::uint32_t> visited;
  std::priority_queue<std::uint32_t> waiting;  // Numbers of components.
  waiting.push(components_.of(first));
  while (!waiting.empty()) {
    const std::uint32_t txn = components_.order()[waiting.top()];
    waiting.pop();
    visited.push_back(txn);
    check_reads(chain, txn);
    if (seen_[txn] == chain.length && needs_chain(txn)) extend(chain, txn);
    for (const Graph::Edge edge : graph_.out(txn)) {
      if (!is_causal(edge)) continue;
      ++steps_;
      if (seen_[edge.to()] == 0) waiting.push(components_.of(edge.to()));
      seen_[edge.to()] = std::max(seen_[edge.to()], seen_[txn]);
    }
  }
  for (const std::uint32_t txn : visited) seen_[txn] = 0;
}

// A writer that is in no transaction's past would only end a chain.
bool CausalPast::needs_chain(std::uint32_t transaction) const {
  return !has_chain_[transaction] && std::ranges::any_of(graph_.out(transaction), is_causal) &&
         !std::ranges::all_of(history_.steps_of(transaction), &Step::reads);
}

void CausalPast::extend(Chain& chain, std::uint32_t transaction) {
  has_chain_[transaction] = true;
  seen_[transaction] = ++chain.length;
  for (const Step& step : history_.steps_of(transaction)) {
    if (step.reads() || !history_.elements[step.element].last) continue;
    chain.writes[step.key].push_back({chain.length, versions_.version_of(step.element)});
  }
}

void CausalPast::check_reads(const Chain& chain, std::uint32_t reader) {
  auto read = std::ranges::lower_bound(versions_.reads, reader, {}, &Versions::Read::transaction);
  for (; read != versions_.reads.end() && read->transaction == reader; ++read) {
    const Chain::Write* write =
        chain.last_write(versions_.key_of(history_, read->version), seen_[reader]);
    if (write == nullptr || missed_write_) continue;
    if (versions_.is_initial(read->version)) {
      missed_write_ = path(writer_of(write->version), reader);
      missed_write_->push_back({reader, writer_of(write->version), EdgeKind::kRw});
    } else if (seen_[writer_of(read->version)] < write->place) {
      demands_.push_back({write->version, read->version, reader});
    }
  }
}

std::vector<Versions::Order> CausalPast::orders() const {
  std::vector<Versions::Order> orders;
  orders.reserve(demands_.size());
  for (const Demand& demand : demands_) orders.push_back({demand.older, demand.newer, {}});
  return orders;
}

std::vector<Versions::Order> CausalPast::orders_on(const Cycle& cycle) const {
  std::set<std::pair<std::uint32_t, std::uint32_t>> hops;
  for (const Hop& hop : cycle) {
    if (hop.kind == EdgeKind::kWw) hops.emplace(hop.from, hop.to);
  }
  std::vector<Versions::Order> orders;
  for (const Demand& demand : demands_) {
    if (hops.erase({writer_of(demand.older), writer_of(demand.newer)}) == 0) continue;
    orders.push_back({demand.older, demand.newer, path(writer_of(demand.older), demand.reader)});
  }
  return orders;
}

std::uint32_t CausalPast::writer_of(std::uint32_t version) const {
  return history_.elements[versions_.element_of(version)].transaction;
}

// The shortest. REQUIRES: `from` is in the past of `to`.
Cycle CausalPast::path(std::uint32_t from, std::uint32_t to) const {
  std::unordered_map<std::uint32_t, Hop> reached_by;
  std::vector<std::uint32_t> reached = {from};
  for (std::size_t i = 0; !reached_by.contains(to); ++i) {
    for (const Graph::Edge edge : graph_.out(reached[i])) {
      const Hop hop{reached[i], edge.to(), edge.kind()};
      if (is_causal(edge) && reached_by.try_emplace(hop.to, hop).second) reached.push_back(hop.to);
    }
  }
  Cycle hops;
  for (std::uint32_t at = to; at != from; at = hops.back().from) hops.push_back(reached_by.at(at));
  std::reverse(hops.begin(), hops.end());
  return hops;
}

}  // namespace plumbline::checker::txn
