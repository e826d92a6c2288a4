#pragma once

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

inline constexpr const char* kMonitorWorkload = "monitor";

// Asks single nodes for what all stores serve: probes, metrics, the version, gRPC's health and
// reflection, and the status of a Raft member. It judges the answers itself, and adds nothing to
// the history, so it can run beside any other workload.
Workload monitor_workload();

}  // namespace plumbline::scenarios
