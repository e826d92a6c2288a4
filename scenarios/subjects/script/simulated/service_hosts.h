#pragma once

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/script/simulated/prepared_server.h"

// The hosts of nodes that are not alike.
namespace plumbline::servers {

// Gives each service of the file its host: names, an address, and its image. A Compose file has
// filled in the layouts, except for addresses and images. Errors: kInvalid, to follow the file's
// path.
Status place_services(PreparedServer& server);

// Tells the scenario the names of the nodes, and which of them faults spare. Errors: kInvalid.
Status take_names(const harness::ServerFile& file, scenarios::Scenario& scenario);
// After the preflight: tells the draw of faults which containers write no file, and which have an
// upgrade.
void describe_services(const PreparedServer& server, scenarios::ServerSpec& spec);

}  // namespace plumbline::servers
