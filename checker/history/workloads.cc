#include "checker/history/workloads.h"

#include <vector>

#include "checker/history/names.h"

namespace plumbline::checker {

Result<const MaelstromWorkload*> find_workload(std::string_view name) {
  std::vector<std::string_view> known;
  for (const MaelstromWorkload& workload : kMaelstromWorkloads) {
    if (workload.name == name) return &workload;
    known.push_back(workload.name);
  }
  return Problem{Problem::Kind::kMalformed, "--workload", 0, unknown_name("workload", name, known)};
}

}  // namespace plumbline::checker
