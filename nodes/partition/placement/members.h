#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "nodes/partition/placement/registry.h"

namespace plumbline::placement {

// The committed members of the registry's group. A member stands for one disk of one node, so the
// members decide which replicas still exist.
//
// For example, node 3 is member 3, loses its disk, and returns as member 4. While both members are
// listed, the replicas of member 3 are missing. Once member 3 has left, they are lost, and
// plan_rebuild() moves each of them to member 4.
struct Members {
  // Its member has left the store, and never returns.
  bool is_lost(const mkv::Replica& replica) const;
  // It is lost, or a new disk of its node is about to replace its member.
  bool is_missing(const mkv::Replica& replica) const;
  int count_lost(const Replicas& replicas) const;

  std::map<std::uint32_t, std::uint32_t> nodes;  // by member
  std::set<std::uint32_t> staying;               // voters that no learner is about to replace
  std::uint32_t next = 0;                        // members from this one on are not known yet
};

// What speaks against a new replica on each node.
struct Load {
  // The order of nodes for a new replica, for the planner, the healer and a drain. The least is the
  // best: a node that answers and is not drained, in a zone that few of the group's other replicas
  // are in, and with little load. Only the planner knows sizes; the others count replicas.
  using Rank = std::tuple<bool, bool, std::size_t, std::size_t>;
  Rank rank(const mkv::Replica& on, const Replicas& others) const;

  std::map<std::uint32_t, std::size_t> replicas = {};  // by node, as are the zones
  std::map<std::uint32_t, std::string> zones = {};
  std::set<std::uint32_t> draining = {};  // members, as are the silent ones
  std::set<std::uint32_t> silent = {};
};
Load load_of(const Registry& registry);

// A job about this group, which may be vacant.
mkv::Job job_about(mkv::Job::Kind kind, const mkv::Shape& shape);

// The move that rebuilds one lost replica: on the new disk of its node, or on another node if its
// own has left. The new replica is the last of the job. Nothing if no member can take one.
std::optional<mkv::Job> plan_rebuild(const mkv::Placement& group, const Members& members,
                                     const Load& load);
// The move that takes the group off the node. If all other members have a replica already, the
// group goes on with one less.
mkv::Job plan_drain(const mkv::Placement& group, std::uint32_t node, const Members& members,
                    const Load& load);

// The groups that have a replica on the member, or whose unfinished job will make one there.
std::vector<const mkv::Placement*> groups_on(const Registry& registry, std::uint32_t member);
// Whether fewer than half of some group's replicas would be left without the member's disk.
// With replicas on members 1, 2 and 3, that holds for member 2 once the replica on 3 is missing.
bool depends_on(const Registry& registry, const Members& members, std::uint32_t member);

// For people: "partition 3", or the number and range of a vacant group.
std::string name_of(const mkv::Shape& shape);
// The first 20 names, and the number of the others.
std::string names_of(const std::vector<const mkv::Placement*>& groups);
// How plumbctl names it: "3", or "--group 7".
std::string argument_for(std::uint64_t id, std::uint32_t group);

}  // namespace plumbline::placement
