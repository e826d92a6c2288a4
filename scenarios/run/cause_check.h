#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/run/reasons.h"
#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The check `failure-has-cause` of a strict run. The reason of a refusal must be true (reasons.h).
// Before the first fault and after the last one has settled, each request must get an answer.
//
// It judges each attempt that a client's connection reports (sim::Ledger), so a retry hides
// nothing. An operation of the history is judged if no such attempt explains its failure.
class CauseCheck {
 public:
  explicit CauseCheck(SimCluster& cluster) : cluster_(cluster) {}

  // These change no run, unless a background job lacks its reason (`work-has-cause`).
  void after_event();
  void note_facts(NodeId node);
  // Called once, after the run.
  std::optional<Violation> judge();

  // Whether the system need not have served the request at that time.
  bool may_be_unavailable(const sim::Request& failed) const;
  // The same, but faults count only if they were near, and on nodes that the request needs.
  bool may_lack_nodes(const sim::Request& failed) const;

 private:
  void judge_job(const sim::Job& job);
  // The end of a sentence, or nothing if the failure is right.
  std::optional<std::string> find_objection(const sim::Request& failed) const;
  bool count(const std::string& excuse) const;
  bool has_excuse_without_fault(const sim::Request& failed) const;
  bool has_allowance(const sim::Request& failed, bool only_outages) const;
  bool was_spared(const sim::Request& failed) const;
  bool is_near_fault(const sim::Request& request) const;
  bool was_out_of_service(const sim::Request& failed) const;
  bool is_allowed(const sim::Request& failed, const Allowance& allowance) const;

  SimCluster& cluster_;
  TrueTime next_look_;
  std::map<TrueTime, Needs> needs_;              // from that time on
  std::map<TrueTime, std::set<NodeId>> absent_;  // from that time on
  FactHistory facts_;
  std::map<NodeId, std::map<std::string, TrueTime>> last_jobs_;  // since the start of each node
};

}  // namespace plumbline::scenarios
