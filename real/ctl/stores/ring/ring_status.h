#pragma once

#include "real/ctl/report.h"
#include "real/ctl/store.h"

namespace plumbline::ctl::ring {

// A row for each member, also for those that the list of servers lacks.
Report status(const Store& store);

}  // namespace plumbline::ctl::ring
