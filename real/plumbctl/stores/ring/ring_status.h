#pragma once

#include "real/plumbctl/report.h"
#include "real/plumbctl/store.h"

namespace plumbline::ctl::ring {

// A row for each member, also for those that the list of servers lacks.
Report status(const Store& store);
// Accepts the loss at each node that waits for data.
Report refill(const Store& store);

}  // namespace plumbline::ctl::ring
