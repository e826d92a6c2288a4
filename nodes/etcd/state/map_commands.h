#pragma once

#include "nodes/etcd/mvcc/store.h"
#include "nodes/machine/answer.h"
#include "nodes/replica/command.h"

namespace plumbline::etcd {

// Executes a command that has no session, with the meaning that it has for the map
// (nodes/replica/state_machine.h). So clients of the map work with this store too.
machine::Answer execute(mvcc::Store& store, const replica::Command& command);

// What the map returns for a key.
machine::Answer get(mvcc::Store& store, BytesView key);

}  // namespace plumbline::etcd
