#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scenarios/system/system.h"

// What follows from the hooks of a system that has no cluster class of its own.
namespace plumbline::scenarios {

// The member of System that a kind of fault needs and the system has not set, or nullptr.
const char* missing_hook(const System& system, FaultKind kind);

// Whether the simulator can make this kind of fault.
bool can_simulate(const System& system, FaultKind kind);

// The kinds that a swarm draws if it names none: those that keep synced data and fail no disk call.
std::vector<FaultKind> ordinary_faults(const System& system);

// A sentence on the first member of the system that is wrong or incomplete.
std::optional<std::string> mistake_in(const System& system);

}  // namespace plumbline::scenarios
