#pragma once

#include "real/ctl/report.h"
#include "real/ctl/store.h"

namespace plumbline::ctl::ring {

// A row for each member, also for those that the list of servers lacks.
Report status(const Store& store);
// Accepts the loss at each node that waits for data.
Report refill(const Store& store);

}  // namespace plumbline::ctl::ring
