#pragma once

#include <optional>

#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

Workload map_backup_workload();
std::optional<Violation> check_map_backups(SimCluster& cluster);
Restorable restorable_map();

}  // namespace plumbline::scenarios
