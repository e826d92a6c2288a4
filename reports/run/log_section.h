#pragma once

#include <string>
#include <vector>

#include "reports/row_budget.h"
#include "reports/run/run_files.h"

namespace plumbline::reports {

// Empty if the file is missing. It ends at a damaged line.
std::vector<LogLine> read_log_lines(const std::string& path);

// The logs of a real run and its faults, in the order of time.
std::string log_section(const RunFiles& run, const RowBudget& budget);

}  // namespace plumbline::reports
