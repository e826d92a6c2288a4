#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/advice.h"
#include "nodes/base/time.h"
#include "nodes/world/disk.h"

// The one case in which another cluster affects a node with data, in all five stores.
//
// A node loses its disk, starts while its peers are down, and so creates a cluster by itself. When
// the peers have a quorum again, they call its address and expect their member. They are then its
// rival. The node refuses clients until these calls end, or until the operator confirms its
// cluster.
namespace plumbline::directory {

class Rival {
 public:
  // An election in the other cluster takes less time than this.
  static constexpr Duration kLapsesAfter = seconds(10);

  // Zero: there is none.
  std::uint64_t identity() const { return identity_; }
  void claim(std::uint64_t identity, Instant now) {
    identity_ = identity;
    claimed_at_ = now;
  }
  void tick(Instant now) {
    if (now >= claimed_at_ + kLapsesAfter) identity_ = 0;
  }

 private:
  std::uint64_t identity_ = 0;
  Instant claimed_at_;
};

// `plumbd confirm` leaves an empty file in the store. A node with a rival looks for it at
// intervals.
Status confirm_cluster(Yield& yield, Disk& store);
bool is_confirmed(Yield& yield, Disk& store);

// The rest of a sentence that begins with the node.
std::string describe_rival(std::uint64_t rival, NodeId node, const TakeAdvice& advised);

}  // namespace plumbline::directory
