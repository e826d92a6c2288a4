#pragma once

#include "scenarios/system/system.h"

namespace plumbline::servers {

// Lets the clients of a store also test the unchanged servers that Scenario::program names.
scenarios::System with_servers(scenarios::System store);

// The system "server", whose clients are those of the script too.
scenarios::System script_system();

}  // namespace plumbline::servers
