#pragma once

#include <cstdint>

#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// The sizes that Status and the metrics report.
//
// RocksDB does not know how much of its tables is erased, so finding that out reads all records.
// A member does that only when it is asked, and for about a hundredth of its time at most.
class Space {
 public:
  struct Sizes {
    std::uint64_t all = 0;
    std::uint64_t in_use = 0;  // without what a defragmentation would remove
    // At this size, writes stop: by the quota, or without one by a full disk. Zero: unknown.
    std::uint64_t limit = 0;
  };

  // REQUIRES: world and group live as long as the node, as this does.
  Space(World& world, const replica::Group& group, MaintenanceOptions options);

  // By the last measurement. Begins the next one if that is due.
  Sizes sizes();
  // Waits for a measurement that is due, but not beyond `limit`.
  void refresh(Yield& yield, Instant limit);
  // A measurement reads the records as they were when it began, so a rewrite of tables beside it
  // would keep those that were erased since.
  void await_measurement(Yield& yield, Instant limit = Instant::never());

 private:
  void measure(Yield& yield);

  World& world_;
  const replica::Group& group_;
  const MaintenanceOptions options_;
  Sizes measured_;
  Instant rests_until_;
  bool is_measuring_ = false;
  fiber::Event has_measured_;
};

}  // namespace plumbline::etcd
