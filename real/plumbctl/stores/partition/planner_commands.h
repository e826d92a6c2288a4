#pragma once

#include "real/plumbctl/stores/partition/partitions.h"

namespace plumbline::ctl {

Report show_plan(Session& session);
// After DRAIN, it waits until the node is empty.
Report steer_planner(Session& session, const mkv::SteerRequest& request);

}  // namespace plumbline::ctl
