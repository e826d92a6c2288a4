#pragma once

#include <set>
#include <vector>

#include "nodes/base/result.h"
#include "reports/campaign/suite.h"
#include "scenarios/cli/real_setup.h"
#include "scenarios/system/systems.h"

namespace plumbline::cli {

// A run must not pass without a fault that its scenario names. These checks find such faults before
// the run. Their error is kInvalid, with a line that names the kinds.

// The kinds in the scenario's list of faults and in that of its swarm.
std::set<scenarios::FaultKind> named_kinds(const scenarios::Scenario& scenario);

// Of a scenario that --faults has made: those that must strike in its campaign.
std::vector<reports::NamedFault> demanded_faults(const scenarios::Scenario& scenario);

// The kinds that the simulator can make in some cluster of the scenario.
std::set<scenarios::FaultKind> simulated_kinds(const scenarios::Systems& systems,
                                               const scenarios::Scenario& scenario);

Status check_simulated_faults(const scenarios::Systems& systems,
                              const scenarios::Scenario& scenario);

// Whether the scenario names a fault that needs hosts, and this machine can have them.
bool chooses_hosts(const scenarios::Scenario& scenario);

// Removes the faults that processes cannot have. Returns the kinds of those that the scenario
// names, which are an error unless `may_skip` is set and another fault remains.
Result<std::set<scenarios::FaultKind>> fit_faults_to_processes(const scenarios::System& system,
                                                               scenarios::Scenario& scenario,
                                                               bool may_skip,
                                                               const RealSetup& setup = {});

}  // namespace plumbline::cli
