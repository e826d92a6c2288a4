#pragma once

#include "nodes/replica/group.h"
#include "nodes/service/backup/slow_readers.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// What decides about slow readers of frozen records. REQUIRES: both live as long as the node.
backup::SlowReaders::Store store_of_readers(World& world, replica::Group& group);

}  // namespace plumbline::etcd
