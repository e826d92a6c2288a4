#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {

// RaftInvariants for each group of a cluster: the fixed ones, which have the numbers from 1 on, and
// each hosted one from the event in which it first runs.
class AllGroups {
 public:
  AllGroups(sim::Simulation& simulation, std::vector<NodeId> nodes, std::uint32_t fixed,
            const RaftInvariants::Damages& damages);

  void leave_out(const RaftInvariants::IsLeftOut& is_left_out);
  void message_sent(NodeId from, std::string_view kind, BytesView payload);
  void after_event(NodeId node);
  void at_end();

  // Also those that have ended.
  std::vector<GroupId> groups() const;
  std::map<GroupId, RaftInvariants::Copy> copies_on(NodeId node) const;
  std::map<NodeId, ReplicaId> holders_of(GroupId group, LogIndex committed) const {
    return groups_.at(group).holders_of(committed);
  }
  std::optional<Violation> violation() const;
  std::uint64_t durable_images_checked() const;

 private:
  sim::Simulation& simulation_;
  std::vector<NodeId> nodes_;
  std::map<GroupId, RaftInvariants> groups_;
};

}  // namespace plumbline::scenarios
