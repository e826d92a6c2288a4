#pragma once

#include <optional>

#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

Workload ring_backup_workload();
std::optional<Violation> check_ring_backups(SimCluster& cluster);
Restorable restorable_ring();

}  // namespace plumbline::scenarios
