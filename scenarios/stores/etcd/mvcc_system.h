#pragma once

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// The MVCC store of `plumbd replica --store mvcc`, which clients use by etcd's API.
System mvcc_system();

}  // namespace plumbline::scenarios
