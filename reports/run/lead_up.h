#pragma once

#include <string>
#include <vector>

#include "reports/run/run_files.h"

namespace plumbline::reports {

// At most four faults that a reader must know of beside the failure, in the order of time. Of more,
// a shrunk run has its last ones. Any other run has its suspects: the first and the last one in the
// window of the violation, the last one that stopped a node or harmed a disk, and the last one that
// did so to a node that has crashed.
std::vector<const FaultPeriod*> leading_faults(const RunFiles& run);

// These faults for the top of the page, each with the unsynced data that it has lost. Empty for a
// pass, and for a crash point, whose sentence has both.
std::string lead_up_html(const RunFiles& run);

}  // namespace plumbline::reports
