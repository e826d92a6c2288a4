#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The check `failure-has-cause` of a strict run. A request that is refused or unanswered needs a
// fault shortly before on a node that it needs, a server that is out of service, or an Allowance of
// the system.
//
// It judges each attempt that a client's connection reports (sim::Ledger), so a retry hides
// nothing. An operation of the history is judged if no such attempt explains its failure.
class CauseCheck {
 public:
  explicit CauseCheck(SimCluster& cluster) : cluster_(cluster) {}

  // It only looks, and so changes no run.
  void after_event();
  // Called once, after the run.
  std::optional<Violation> judge();

 private:
  bool has_cause(const sim::Request& failed);
  bool was_spared(const sim::Request& failed) const;
  bool is_near_fault(const sim::Request& request) const;
  bool was_out_of_service(const sim::Request& failed) const;
  bool is_allowed(const sim::Request& failed, const Allowance& allowance) const;
  bool is_chance(const sim::Request& failed);

  SimCluster& cluster_;
  TrueTime next_look_;
  std::map<TrueTime, Needs> needs_;                                 // from that time on
  std::map<TrueTime, std::set<NodeId>> absent_;                     // from that time on
  std::map<std::string, std::vector<TrueTime>> failures_in_a_row_;  // by form
};

}  // namespace plumbline::scenarios
