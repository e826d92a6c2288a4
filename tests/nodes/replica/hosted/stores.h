#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/stores/invariants/all_groups.h"
#include "tests/nodes/replica/hosted/store.h"

namespace plumbline::replica::test {

// Four stores in the simulator; the fourth has no replica at first. The test fails if a node halts,
// an invariant of Raft is violated, or a read or a command misses an acknowledged command.
class Stores {
 public:
  struct Settings {
    std::uint32_t groups = 3;  // with the numbers from 2 on
    sim::Options options;
    std::function<void(ReplicaOptions&)> tune;
    bool checks_invariants = true;
  };

  // The groups exist, and sleep.
  explicit Stores(Settings settings);
  ~Stores();

  // Null unless it runs.
  Store* store(NodeId node) const;
  Group* member(NodeId node, GroupId id) const;
  // Of the latest term; zero if there is none.
  NodeId leader(GroupId id) const;
  // These run as the next event of the node, if it has the group then.
  void on(NodeId node, std::function<void(Store&)> call) const;
  void on(NodeId node, GroupId id, std::function<void(Group&)> call) const;
  void write(GroupId id, const Blob& command = Blob("add"));
  void read(NodeId node, GroupId id);
  void move(GroupId id, NodeId from, NodeId to, ReplicaId as) const;
  void cut(NodeId a, NodeId b, bool blocked = true);

  // It has a leader, and all of its members whose nodes are up have applied its log, and sleep.
  bool is_settled(GroupId id) const;
  // Waits for that, for all of `groups`.
  bool settle(Duration limit = seconds(10));
  std::string describe() const;

  const std::vector<NodeId> nodes{NodeId(1), NodeId(2), NodeId(3), NodeId(4)};
  sim::Simulation simulation;
  std::vector<GroupId> groups;
  std::map<GroupId, Revision> acknowledged;
  std::map<Ended, int> endings;
  std::map<std::string, int, std::less<>> sent;  // by kind

 private:
  scenarios::AllGroups invariants_;
};

}  // namespace plumbline::replica::test
