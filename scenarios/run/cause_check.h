#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/run/reasons.h"
#include "scenarios/run/service_check.h"
#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The check `failure-has-cause`. A strict run has these two rules:
//
// 1. If the reason of a refusal is a plain fact, such as who leads, it must be true (reasons.h).
// 2. Before the first fault and after the last one has settled, each request must be served.
//
// A system that promises service has a third rule, in any run:
//
// 3. A fault of other nodes explains no outage at the servers of a healthy quorum (ServiceCheck).
//
// It judges each attempt that a client's connection reports (sim::Ledger), so a retry hides
// nothing. An operation of the history is judged if no such attempt explains its failure.
class CauseCheck {
 public:
  // `service` may be null. Otherwise it outlives this.
  CauseCheck(SimCluster& cluster, const ServiceCheck* service);

  // These change no run.
  void after_event();
  void note_facts(NodeId node);
  // Called once, after the run.
  std::optional<Violation> judge();

  // Whether the system need not have served the request at that time.
  bool may_be_unavailable(const sim::Request& failed) const;

 private:
  // A series of failures in a healthy quorum, which goes on until successes outweigh them.
  struct Outage {
    std::int64_t weight = 0;
    TrueTime since;
    TrueTime until;
    Duration length;  // of the time that its failures cover
  };

  // These return the end of a sentence, or nothing if the failure is right.
  std::optional<std::string> find_outage(const sim::Request& request);
  std::optional<std::string> find_objection(const sim::Request& failed) const;
  bool count(const std::string& excuse) const;
  bool has_allowance(const sim::Request& failed, bool only_outages) const;
  bool has_fault(const sim::Request& request) const;
  bool was_out_of_service(const sim::Request& failed) const;
  bool is_allowed(const sim::Request& failed, const Allowance& allowance) const;

  SimCluster& cluster_;
  const ServiceCheck* service_;
  bool is_quorum_healthy_ = false;         // during the request that is being judged
  std::map<std::string, Outage> outages_;  // by server, and by form
  TrueTime next_look_;
  std::map<TrueTime, std::set<NodeId>> absent_;  // from that time on
  FactHistory facts_;
  // The requests of the whole run that fit each list of Allowance::causes.
  mutable std::map<std::vector<std::string>, std::vector<sim::Request>> causes_;
};

}  // namespace plumbline::scenarios
