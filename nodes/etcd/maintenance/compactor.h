#pragma once

#include <cstdint>

#include "nodes/etcd/executor.h"
#include "nodes/etcd/maintenance/maintenance_options.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Automatic compaction: the leader compacts the history that the options do not keep.
class Compactor {
 public:
  // REQUIRES: all but the options live as long as the node, as this does.
  Compactor(World& world, const replica::Group& group, Executor& executor,
            const MaintenanceOptions& options);

 private:
  void keep_age(Yield& yield, Duration age);
  void keep_revisions(Yield& yield, std::int64_t revisions, Duration every);
  void compact(Yield& yield, std::int64_t revision);

  World& world_;
  const replica::Group& group_;
  Executor& executor_;
};

}  // namespace plumbline::etcd
