#pragma once

#include <string>

#include "reports/run/run_files.h"

namespace plumbline::reports {

// For a run of `plumbline crash`: the calls of each file on a time line, the same as a table, and
// the command that writes the disk. Empty for any other run.
std::string crash_section(const RunFiles& run);

}  // namespace plumbline::reports
