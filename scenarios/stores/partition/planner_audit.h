#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "nodes/base/time.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/partition/planner/limits.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/stores/partition/audit.h"

namespace plumbline::scenarios {

planner::Limits planner_limits(const Scenario& scenario);
// Empty in a scenario without zones.
std::string zone_name(const Scenario& scenario, NodeId node);

inline bool is_of_planner(const mkv::Job& job) {
  return job.planned_at() != 0 && job.kind() != mkv::Job::RESET;
}

// Judges the planner by what is true in the simulation, and not by what the nodes have reported.
class PlannerAudit {
 public:
  // The store at one instant.
  struct Sample {
    TrueTime at;
    std::set<std::uint32_t> down = {};                    // nodes
    std::map<std::uint32_t, std::uint32_t> members = {};  // by node
    std::uint64_t terms = 0;                              // of all replicas together
  };

  PlannerAudit(const Scenario& scenario, PartitionAudit& audit)
      : scenario_(scenario), limits_(planner_limits(scenario)), audit_(audit) {}

  // Call it for each new state of the registry.
  void check_jobs(const placement::Registry& registry, TrueTime now);
  void take(Sample sample);
  // What the planner has yet to do, as a clause that begins with "; ". Empty if it is at rest.
  // REQUIRES: each member is healthy or down.
  std::string unfinished(const placement::Registry& registry) const;

 private:
  void check_job(const placement::Registry& registry, const mkv::Job& job);
  std::string problem_of_nodes(const mkv::Placement& one,
                               const std::set<std::uint32_t>& usable) const;
  bool was_half_full(const mkv::Shape& shape) const;
  bool was_small(const mkv::Shape& shape) const;
  bool is_too_large(const mkv::Shape& shape) const;

  const Scenario& scenario_;
  const planner::Limits limits_;
  PartitionAudit& audit_;
  std::map<std::uint64_t, TrueTime> numbered_at_{{0, {}}};  // last numbers of the registry
  std::map<std::uint64_t, reference::Tick> ticks_;          // of the model, at those numbers
  std::map<std::uint32_t, TrueTime> down_since_;
  Sample last_;
  TrueTime changed_at_;
};

}  // namespace plumbline::scenarios
