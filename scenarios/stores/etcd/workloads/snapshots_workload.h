#pragma once

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// Saves snapshots beside other workloads. A snapshot is recorded as a read of all keys, whose
// outcome is unknown until restore_snapshots() has opened its file.
Workload snapshots_workload();

// Restores each snapshot, and completes its read with the keys of the restored store. The model
// `mvcc` then judges their content and their age. Call it at the end of the run.
void restore_snapshots(SimCluster& cluster);

}  // namespace plumbline::scenarios
