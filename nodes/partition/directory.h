#pragma once

#include <map>
#include <string>
#include <vector>

#include "nodes/partition/context.h"
#include "nodes/partition/placement/map.h"

namespace plumbline::partition {

// What this node knows of all groups: from the registry, from its own replicas, and from the
// answers of other nodes. So keys are served while the registry has no leader.
class Directory {
 public:
  explicit Directory(Context& context) : context_(context) {}

  void learn(const mkv::Shape& shape);
  void learn(const mkv::Partition& partition) { map_.take(partition); }

  // Zero before the store is created.
  GroupId group_of(BytesView key) const;
  // REQUIRES: the key has a group.
  mkv::Partition describe(BytesView key) const;
  mkv::Partition describe(const mkv::Shape& shape) const;
  // In the order of their keys, with the vacant ranges. Empty before the store is created.
  std::vector<mkv::Partition> describe_all() const;
  // Zero if this node has no replica, or that knows no leader.
  NodeId leader_of(GroupId group) const;
  // Empty if they are not known.
  std::vector<NodeId> nodes_of(GroupId group) const;
  // Of the node's data service; empty if it is not known.
  std::string address_of(NodeId node) const;

  // Of this node's replica.
  mkv::State state_of(GroupId group) const;
  void set_state(GroupId group, mkv::State state);

 private:
  // Null unless it is newer than what the registry has.
  const mkv::Partition* find_newer(BytesView key) const;
  void add_replicas(mkv::Partition& partition) const;

  Context& context_;
  placement::Map map_;
  std::map<GroupId, mkv::State> states_;
  std::map<GroupId, TimerId> retirements_;  // of the proxies
};

}  // namespace plumbline::partition
