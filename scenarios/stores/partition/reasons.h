#pragma once

#include <memory>

#include "nodes/partition/planner/planner.h"
#include "scenarios/run/reasons.h"

namespace plumbline::scenarios {

// For System::reasons of the partitioned store.
std::shared_ptr<const Reasons> partition_reasons();

// These do nothing. They stay for programs that were written against 0.5.0.
inline void judge_reasons(SimCluster& /*cluster*/, const placement::Registry& /*registry*/,
                          const planner::Plan& /*plan*/) {}
inline bool may_have_replaced_member(const SimCluster& /*cluster*/) { return false; }

}  // namespace plumbline::scenarios
