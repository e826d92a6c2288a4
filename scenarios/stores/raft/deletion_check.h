#pragma once

#include <map>
#include <optional>
#include <string>

#include "scenarios/stores/invariants/all_groups.h"

namespace plumbline::scenarios {

class RaftCluster;

// Judges each node that deletes its state to make space (docs/operating/disks.md). It takes the
// logs from the mirrors, and the sizes from the simulated disks.
//
// Invariant: it only reads, so the trace hash is the same without it.
class DeletionCheck {
 public:
  struct Finding {
    const char* property;
    std::string sentence;
  };

  DeletionCheck(const RaftCluster& cluster, const AllGroups& groups)
      : cluster_(cluster), groups_(groups) {}

  // `is_forgetful`: the node has no replica now, because it has lost or given up its last one.
  std::optional<Finding> after_event(NodeId node, bool is_forgetful);

 private:
  using Copies = std::map<GroupId, RaftInvariants::Copy>;
  struct Deletion {
    TrueTime at;
    Copies copies;
  };

  bool is_deleting(NodeId node) const;
  std::optional<Finding> check_majorities(NodeId node, const Copies& copies) const;
  std::optional<Finding> check_cause(NodeId node, const Copies& copies) const;
  std::optional<Finding> check_replacement(NodeId node, const Deletion& deletion) const;

  const RaftCluster& cluster_;
  const AllGroups& groups_;
  std::map<NodeId, TrueTime> lost_since_;  // of nodes that are forgetful or wiped
  std::map<NodeId, Deletion> deletions_;   // until the time for their replacement is over
};

}  // namespace plumbline::scenarios
