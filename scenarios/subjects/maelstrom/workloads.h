#pragma once

#include <string_view>

#include "checker/history/workloads.h"

namespace plumbline::programs {

using WorkloadInfo = checker::MaelstromWorkload;
inline constexpr const auto& kWorkloads = checker::kMaelstromWorkloads;

// REQUIRES: a workload has this name.
inline const WorkloadInfo& workload_named(std::string_view name) {
  return *checker::find_workload(name).value();
}

}  // namespace plumbline::programs
