#pragma once

#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/group.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// An observer that also changes members, by requests to the nodes. It works in both worlds.
class GroupObserver : public Observer, public Group {
 public:
  // Comes before its tasks run. Both outlive it.
  virtual void attach(Cluster& cluster, const Scenario& scenario) = 0;
  virtual bool can(FaultKind kind) const = 0;
  // False for a spare.
  virtual bool is_in_service(NodeId node) const = 0;
  virtual void note_wiped(NodeId node) = 0;
};

}  // namespace plumbline::scenarios
