#pragma once

#include <string>

#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// Runs the scenario's program until it sends its first message, and returns its fingerprint. So a
// mistake is reported once and not by every seed, and the real runtime shows behind start scripts.
// A process tries each command only once. Errors: kInvalid.
Result<std::string> try_program(const scenarios::Scenario& scenario);

// A sentence about what this machine lacks to supervise the program, with the remedy; or empty.
std::string lacks_of_machine(const scenarios::ProgramSpec& program);

}  // namespace plumbline::programs
