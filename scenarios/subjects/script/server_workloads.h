#pragma once

#include <string>
#include <vector>

#include "scenarios/subjects/script/server_file.h"

namespace plumbline::harness {

// The workloads of `--server`. Each names its model in the history, so a run can have only one
// kind.
std::vector<scenarios::Workload> server_workloads(const ServerFile& file,
                                                  const std::string& folder);

}  // namespace plumbline::harness
