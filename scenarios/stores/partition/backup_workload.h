#pragma once

#include <optional>

#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

Workload partition_backup_workload();
std::optional<Violation> check_partition_backups(SimCluster& cluster);
Restorable restorable_partition();

}  // namespace plumbline::scenarios
