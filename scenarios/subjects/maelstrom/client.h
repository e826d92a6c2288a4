#pragma once

#include <memory>

#include "scenarios/workload/workload.h"

namespace plumbline::programs {

// A client of one of workloads.h, in a ProgramCluster. The clients get the nodes in turn. After the
// last fault, the first client alone reads what the nodes have.
std::unique_ptr<Node> make_program_client(scenarios::ClientContext context);

}  // namespace plumbline::programs
