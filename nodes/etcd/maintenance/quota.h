#pragma once

#include <cstdint>

#include "nodes/etcd/executor.h"
#include "nodes/etcd/maintenance/sweeper.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Raises NOSPACE when the records of this member outgrow its quota. Sizes differ between members,
// so the quota refuses nothing itself: the alarm does, when commands are applied.
class Quota {
 public:
  // Zero `bytes`: there is no quota. REQUIRES: all live as long as the node, as this does.
  Quota(World& world, const replica::Group& group, Executor& executor, std::uint64_t bytes,
        Sweeper& sweeper);

  // Before a request is proposed. If it would not fit, the alarm precedes it in the log.
  void check(Yield& yield, const Request& request, Instant deadline);

 private:
  void follow_size(Yield& yield);
  bool needs_alarm(std::uint64_t more_bytes) const;
  bool stays_full(Yield& yield, std::uint64_t more_bytes, Instant deadline);
  void raise(Yield& yield, Instant deadline);

  World& world_;
  const replica::Group& group_;
  Executor& executor_;
  const std::uint64_t bytes_;
  Sweeper& sweeper_;
  bool is_raising_ = false;
};

}  // namespace plumbline::etcd
