#pragma once

#include "scenarios/spec/scenario.h"

// A preflight is the short run without faults with which System::prepare_program tries a program.
// If it fails, that function returns the error, and replaces the scenario by one that repeats the
// failure under the seed 0. For such a scenario, a failed preflight is no error, so its run can be
// saved and replayed like any other.
namespace plumbline::scenarios {

inline constexpr const char* kPreflightName = "preflight";

inline bool is_preflight(const Scenario& scenario) {
  return scenario.subject().is_foreign && scenario.name == kPreflightName && !scenario.swarm &&
         scenario.faults.empty();
}

inline Scenario as_preflight(Scenario scenario) {
  scenario.name = kPreflightName;
  scenario.swarm.reset();
  scenario.faults.clear();
  scenario.drawn_kinds.clear();
  if (scenario.on_hosts().shares_boot) scenario.program->server->shares_boot = false;
  scenario.disk.file_system.reset();  // it matters only after a loss of power
  scenario.cluster.nodes = scenario.cluster.nodes.high;
  return scenario;
}

}  // namespace plumbline::scenarios
