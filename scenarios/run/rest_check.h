#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The checks `work-is-done` and `books-balance`, which follow the last operation of a strict run:
//
// 1. While the clients are still connected, the nodes must hold nothing for requests.
// 2. The clients end. The nodes must then come to rest: they hold nothing for clients, and no Duty
//    of their system is left to do.
// 3. If the run restarts them (ReloadCheck), no node may have held more than it holds now.
class RestCheck {
 public:
  // Longer than any store keeps a request of a client that has gone.
  static constexpr Duration kRestWithin = seconds(20);

  explicit RestCheck(SimCluster& cluster) : cluster_(cluster) {}

  // Nodes that are `outside` need not rest. The first is called until it returns true.
  bool has_checked_idle_nodes(const std::set<NodeId>& outside);
  // True: the run must settle again. Only the first call does anything.
  bool restart_clients_with_forms_left();
  void begin(const std::set<NodeId>& outside);
  // By how much these may extend the run.
  Duration overtime() const { return idle_since_ ? idle_within() + kRestWithin : Duration(); }
  bool has_begun() const { return has_begun_; }
  bool is_done() const { return is_done_; }
  // Before and after that restart.
  void read_all_books();
  void compare_with_restart();
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  struct Books {
    Incarnation start;
    sim::Holdings held;
    std::set<std::string> segments;
    std::set<std::string> tables;
  };

  Duration idle_within() const;
  // Returns whether one is new.
  bool note_slowed_steps();
  void look(TrueTime until);
  std::optional<Violation> find_unrest(NodeId node, const sim::Holdings& held) const;

  SimCluster& cluster_;
  std::optional<TrueTime> idle_since_;
  std::set<NodeId> were_idle_;
  TrueTime rested_at_;
  bool has_restarted_clients_ = false;
  bool has_begun_ = false;
  bool is_done_ = false;
  std::map<NodeId, Books> books_;
  std::set<std::string> slowed_steps_;
  std::optional<Violation> violation_;
};

}  // namespace plumbline::scenarios
