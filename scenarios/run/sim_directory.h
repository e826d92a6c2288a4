#pragma once

#include <string>

#include "nodes/world/world.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// Whether the nodes keep an IDENTITY: those of plumbd's stores do, if an operator makes mistakes.
bool keeps_identity(const System& system, const Scenario& scenario);

// Makes the decisions of a start as plumbd does, and writes the identity. It asserts that the
// directory accepts its own node, and that it would refuse another one. `image` shows the node's
// disk without faults.
void open_directory(World& world, Disk& image, const std::string& system);

}  // namespace plumbline::scenarios
