#pragma once

#include <optional>

#include "scenarios/stores/raft/backups.h"

namespace plumbline::scenarios {

Workload etcd_backup_workload();
std::optional<Violation> check_etcd_backups(SimCluster& cluster);

}  // namespace plumbline::scenarios
