#pragma once

#include <memory>

#include "nodes/partition/host/parts.h"

namespace plumbline::partition {

// The state machine of a partition's group. The value of an answer is an mkv::Reply. A read
// returns nothing: it shows that the replica is up to date, and then the caller reads the Part.
std::unique_ptr<machine::Machine> make_machine(std::shared_ptr<Parts> parts, GroupId group);

}  // namespace plumbline::partition
