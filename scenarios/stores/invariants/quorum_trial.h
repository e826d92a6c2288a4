#pragma once

#include <optional>
#include <vector>

#include "nodes/raft/invariants.h"
#include "nodes/raft/raft.h"

namespace plumbline::scenarios {

// Tries what would happen if all other replicas failed now, for good. The copies in `cores` run on
// with disks and links that take no time and lose nothing. If they are a quorum of the
// configuration in the most recent of their logs, they must elect a leader, end a joint phase and
// commit a new command. REQUIRES: there is a core, and none has lost synced data.
std::optional<raft::Violation> try_quorum(std::vector<raft::Raft> cores);

}  // namespace plumbline::scenarios
