#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "checker/txn/versions.h"

namespace plumbline::checker::txn {

// What an execution must respect besides the reads.
struct Rules {
  bool snapshots = false;  // A transaction reads at its start and writes at a later commit.
  bool sessions = false;
  bool realtime = false;
};

// Counts the work of a search, in units of about one visit of an edge.
struct Effort {
  std::uint64_t limit = 0;
  std::uint64_t used = 0;

  bool spent() const { return used >= limit; }
};

// Which event must precede which. With snapshots, a transaction has two events, its start and its
// commit; otherwise both are one. An anti-dependency leads from a start to a commit, and any other
// dependency from a commit to a start. So the rules forbid exactly the cycles of this graph.
// Auxiliary events keep the number of edges linear; their outgoing edges have the kind kOn.
class EventGraph {
 public:
  struct Edge {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint32_t order = kNone;  // The entry of `orders` that it follows from, if any.
    EdgeKind kind = EdgeKind::kOn;
  };
  using Path = std::vector<Edge>;

  // One version is older than another of its key.
  struct Order {
    std::uint32_t older = 0;
    std::uint32_t newer = 0;
    // The round of pruning that proved it, by a path between these events; kNone for a choice.
    std::uint32_t round = kNone;
    std::uint32_t from = kNone;
    std::uint32_t to = kNone;
  };

  // The history and the versions must outlive the graph. REQUIRES: versions.orders is empty.
  EventGraph(const Compiled& compiled, const Versions& known, Rules demanded);

  std::uint32_t events() const { return static_cast<std::uint32_t>(out_.size()); }
  std::uint32_t transactions() const { return transactions_; }
  std::uint32_t start(std::uint32_t txn) const { return txn << shift_; }
  std::uint32_t commit(std::uint32_t txn) const { return (txn << shift_) + shift_; }
  std::uint32_t transaction_of(std::uint32_t event) const { return event >> shift_; }
  bool is_auxiliary(std::uint32_t event) const { return transaction_of(event) >= transactions_; }
  const std::vector<Edge>& out(std::uint32_t event) const { return out_[event]; }
  const std::vector<Edge>& in(std::uint32_t event) const { return in_[event]; }

  std::uint32_t writer(std::uint32_t version) const { return writers_[version]; }
  const std::vector<std::uint32_t>& readers(std::uint32_t version) const {
    return readers_[version];
  }
  // For each loose key, the versions whose order is to be found.
  const std::vector<std::vector<std::uint32_t>>& open_versions() const { return open_; }

  // Calls `visit` with each edge that follows if one version is older than another.
  template <typename Visit>
  void for_edges(std::uint32_t older, std::uint32_t newer, std::uint32_t order, Visit visit) const {
    const std::uint32_t next = writer(newer);
    visit(Edge{commit(writer(older)), start(next), order, EdgeKind::kWw});
    for (const std::uint32_t reader : readers_[older]) {
      if (reader != next) visit(Edge{start(reader), commit(next), order, EdgeKind::kRw});
    }
  }

  void add(const Edge& edge);
  void remove_edges_of(std::uint32_t order);

  // The events in an order that respects the edges, and otherwise the `times` of the transactions,
  // if any are given. Events on or after a cycle are missing.
  std::vector<std::uint32_t> sorted(std::span<const std::int64_t> times = {}) const;

  const Compiled& history;
  const Versions& versions;
  const Rules rules;
  std::vector<Order> orders;

 private:
  std::uint32_t add_event();
  void add_dependencies();
  void add_replacers(std::uint32_t version, std::span<const std::uint32_t> replacers);
  void add_realtime();
  void find_open_versions();

  std::uint32_t transactions_;
  std::uint32_t shift_;
  std::vector<std::vector<Edge>> out_;
  std::vector<std::vector<Edge>> in_;
  std::vector<std::uint32_t> writers_;
  std::vector<std::vector<std::uint32_t>> readers_;
  std::vector<std::vector<std::uint32_t>> open_;
};

// For each number of a permutation, its position.
std::vector<std::uint32_t> positions_in(std::span<const std::uint32_t> order);

}  // namespace plumbline::checker::txn
