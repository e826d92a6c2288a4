#pragma once

#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "scenarios/stores/raft/raft_cluster.h"
#include "scenarios/workload/workload.h"

namespace plumbline::repairs {

// Null in a run on real processes.
const scenarios::RaftCluster* cluster_of(const scenarios::ClientContext& context);

// Whether `is_allowed` holds for each fault that has been in force since then.
bool has_had_only(const scenarios::RaftCluster& cluster, TrueTime since,
                  const std::function<bool(const scenarios::Fault&)>& is_allowed);

// How much later each member applies entries than the first one that does. It takes the applied
// indexes from the memory of the nodes, and asks none of them whether it lags.
//
// Invariant: the awaited entries of a member grow in index and time, and it has applied none.
class Lags {
 public:
  static constexpr Duration kSampleEvery = milliseconds(250);

  explicit Lags(const scenarios::RaftCluster& cluster) : cluster_(cluster) {}

  void sample();
  // The longest in all groups in which the node has a seat. It is too short by up to kSampleEvery.
  Duration of(NodeId node) const;
  bool leads(NodeId node) const;
  // Of each group, the member that has applied most.
  std::map<GroupId, const replica::Group*> foremost() const;

 private:
  struct Awaited {
    LogIndex index;
    TrueTime since;
  };
  using Seat = std::pair<NodeId, GroupId>;

  std::map<GroupId, const replica::Group*> groups_on(NodeId node) const;
  Duration lag_of(const std::deque<Awaited>& awaited) const;

  const scenarios::RaftCluster& cluster_;
  std::map<Seat, std::deque<Awaited>> awaited_;
};

}  // namespace plumbline::repairs
