#pragma once

#include <map>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// The end of a lease deletes all its keys in one revision, and no client could be told that they do
// not fit on the disks. So the leader puts such an end off, and lets the other leases end.
class Expiries {
 public:
  // REQUIRES: both live as long as the node, as this does.
  Expiries(World& world, replica::Group& group) : world_(world), group_(group) {}

  // Leaves the leases whose revocation fits. The caller proposes it before it suspends, and must
  // check first that they are still to end.
  void keep_fitting(Yield& yield, std::vector<LeaseId>& leases);

 private:
  replica::Reply admit(Yield& yield, const std::vector<LeaseId>& leases);

  World& world_;
  replica::Group& group_;
  std::map<LeaseId, Instant> put_off_;  // when each is weighed again
  Instant warns_again_at_;
};

}  // namespace plumbline::etcd
