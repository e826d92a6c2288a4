#pragma once

#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// What the nodes of a ring and its discovery do by themselves. RingAudit judges whether a node may
// remove a copy, a hint or a tombstone.
std::vector<Duty> ring_duties();

}  // namespace plumbline::scenarios
