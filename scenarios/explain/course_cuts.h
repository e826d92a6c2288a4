#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "scenarios/explain/course.h"

// Smaller runs that stay close to the course of a run. REQUIRES: `course` is that of `run`.
namespace plumbline::scenarios {

// The run up to the last sign of its failure, and up to the end of each later fault. The shortest
// comes first. Each equals the run until its final phase begins.
std::vector<RunFile> earlier_ends(const RunFile& run, const Course& course);

// The faults of a server wait until it serves, and would wait in vain without operations. In these
// runs each fault has the time and the length that it had, and waits for nothing but its trigger.
// Empty if no fault waits.
std::vector<RunFile> with_fixed_faults(const RunFile& run, const Course& course);

// Leaves out the operations that `run` has overridden, and those that its clients did not come to.
// The others get the times that they had (workload/timetable.h). `run` may have more overrides
// than the run of `course`. REQUIRES: the scenario has a server.
void list_operations(RunFile& run, const Course& course);

// An override of kOperationTime.
struct ListedOperation {
  std::uint64_t client = 0;
  std::uint64_t number = 0;
  std::size_t override_index = 0;
};
// Empty unless the run lists its operations.
std::optional<std::vector<ListedOperation>> listed_operations(const RunFile& run);

}  // namespace plumbline::scenarios
