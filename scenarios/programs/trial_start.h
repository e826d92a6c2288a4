#pragma once

#include <string>

#include "nodes/base/result.h"
#include "scenarios/programs/settle.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// Runs `program` as a node of the scenario until it sends its first message. So a mistake is
// reported once and not by every seed. It adds the variables that the node names. A process tries
// each command only once.
Trial try_node(scenarios::Scenario scenario, scenarios::ProgramSpec& program);

// The fingerprint of such a trial of the scenario's own program. Errors: kInvalid.
Result<std::string> try_program(const scenarios::Scenario& scenario);

// A sentence about what this machine lacks to supervise the program, with the remedy; or empty.
std::string lacks_of_machine(const scenarios::ProgramSpec& program);
// Prints that sentence, and what makes runs differ from those of other machines, at most once in a
// process.
void note_lacks_of_machine(const scenarios::ProgramSpec& program);

}  // namespace plumbline::programs
