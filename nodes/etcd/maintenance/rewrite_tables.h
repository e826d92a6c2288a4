#pragma once

#include "nodes/base/result.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Writes all tables of this member again, if necessary with the node's reserve. REQUIRES: the
// group's machine has an engine.
Status rewrite_all_tables(Yield& yield, World& world, replica::Group& group);

}  // namespace plumbline::etcd
