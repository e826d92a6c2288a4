#pragma once

#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// For System::memory: the accounts, leases, sessions, members, alarms and counters of a member of
// the MVCC store. Nothing while it applies commands.
std::vector<MemoryPart> memory_of_mvcc_member(const Node& node);

}  // namespace plumbline::scenarios
