#pragma once

#include <optional>

#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

Workload controller_backup_workload();
std::optional<Violation> check_controller_backups(SimCluster& cluster);
Restorable restorable_controller();

}  // namespace plumbline::scenarios
