#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <utility>
#include <vector>

#include "checker/txn/event_graph.h"

namespace plumbline::checker::txn {

// An order of all events that respects the edges of a graph while edges are added and removed. Two
// versions of a key *overlap* in it if one replaces the other before a read of the other, or if
// their writers run at the same time. An order without an overlap is a correct execution.
class Schedule {
 public:
  struct Overlap {
    std::uint32_t first = 0;
    std::uint32_t second = 0;
  };

  // REQUIRES: `order` respects the edges.
  Schedule(EventGraph& graph, std::vector<std::uint32_t> order, Effort& effort);

  const std::vector<std::uint32_t>& order() const { return order_; }
  // One of the earliest overlaps.
  std::optional<Overlap> find_overlap();
  // By how many positions an event must move so that one version is older than the other.
  std::uint32_t distance(std::uint32_t older, std::uint32_t newer) const;
  // How often a read is after a version that replaces the one that it returned.
  std::uint64_t count_misses() const;

  // Adds the edge to the graph, and moves events as needed. If the edge would close a cycle,
  // changes nothing and returns the cycle that relies on the fewest choices.
  EventGraph::Path add(const EventGraph::Edge& edge);

 private:
  struct Place {
    std::uint32_t key = kNone;  // An index of keys_; kNone unless the version is open.
    std::uint32_t index = 0;
    bool suspect = false;
  };
  using Suspect = std::pair<std::uint32_t, std::uint32_t>;  // A position and a version.

  std::uint32_t written_at(std::uint32_t version) const {
    return at_[graph_.commit(graph_.writer(version))];
  }
  bool collect(const EventGraph::Edge& edge, bool forward, std::size_t count_max,
               std::vector<std::uint32_t>& events);
  EventGraph::Path cycle_through(const EventGraph::Edge& edge);
  void move(std::vector<std::uint32_t>& events, std::uint32_t past, bool forward);
  void move_version(std::uint32_t version, bool forward);
  void suspect(std::uint32_t version);

  EventGraph& graph_;
  Effort& effort_;
  std::vector<std::uint32_t> order_;
  std::vector<std::uint32_t> at_;                   // By event: its position in order_.
  std::vector<std::vector<std::uint32_t>> keys_;    // Their open versions, by written_at().
  std::vector<Place> places_;                       // By version.
  std::vector<std::vector<std::uint32_t>> writes_;  // By transaction: open versions.
  std::vector<std::vector<std::uint32_t>> reads_;
  // Versions that may overlap with the next one of their key.
  std::priority_queue<Suspect, std::vector<Suspect>, std::greater<>> suspects_;
  std::vector<std::uint64_t> visited_;  // By event: the last walk that reached it.
  std::vector<const EventGraph::Edge*> reached_by_;
  std::uint64_t walks_ = 0;
};

}  // namespace plumbline::checker::txn
