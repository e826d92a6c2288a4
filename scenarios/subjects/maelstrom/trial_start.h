#pragma once

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/common/settle.h"

namespace plumbline::programs {

// Runs `program` as a node of the scenario until it sends its first message. So a mistake is
// reported once and not by every seed. It adds the variables that the node names. A process tries
// each command only once.
Trial try_node(scenarios::Scenario scenario, scenarios::ProgramSpec& program);

}  // namespace plumbline::programs
