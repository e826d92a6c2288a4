#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "nodes/raft/raft.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// Limits what the requests of an operator may cost a group without faults:
//
//  1. A transfer of leadership or the removal of the leader costs one election; other requests
//  none.
//  2. The group is without a leader for at most half an election timeout.
//  3. A new member needs at most three snapshots of one leader, if the leader may keep its log.
class PlannedCost {
 public:
  static constexpr char kProperty[] = "cost of a planned action";

  // True if a drawn scenario has one operator, no faults, no lost or slow messages, and links and
  // disks that are fast enough for these limits. In place of the operator, it may have resets and
  // short pauses, which must cost no election.
  static bool applies_to(const Scenario& scenario);

  // To be called after each event of a replica. Returns a sentence if a limit is exceeded.
  std::optional<std::string> observe(TrueTime now, const raft::Raft& core);

 private:
  struct CatchUp {
    LogIndex snapshot;  // the last that was sent
    int snapshots = 0;
  };

  void observe_leader(const raft::Raft& core);
  std::optional<std::string> count_snapshots(const raft::Raft& core);

  // The last leader, and its term.
  ReplicaId leader_;
  Term term_;
  bool hands_over_ = false;
  std::optional<TrueTime> stepped_down_;
  std::map<ReplicaId, CatchUp> followers_;
};

}  // namespace plumbline::scenarios
