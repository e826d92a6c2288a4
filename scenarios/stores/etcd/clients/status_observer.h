#pragma once

#include <memory>
#include <vector>

#include "scenarios/system/system.h"

namespace plumbline::scenarios {

// Asks each server for Maintenance.Status, again and again. So it observes any server of etcd's
// API.
std::unique_ptr<Observer> make_status_observer(World& world, const std::vector<Server>& servers);

}  // namespace plumbline::scenarios
