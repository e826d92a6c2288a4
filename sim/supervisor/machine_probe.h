#pragma once

#include <string>
#include <vector>

#include "real/inputs/inputs.h"
#include "sim/supervisor/fixed_machine.h"

namespace plumbline::programs {

// Something that the supervisor asks of the machine.
struct MachineNeed {
  std::string name;
  std::string remedy;
  bool is_met = false;
  bool is_essential = false;           // otherwise programs run without it, but some do not repeat
  std::string command = "sim --bin";   // the simplest that has this need
  bool is_for_other_machines = false;  // programs repeat without it, but only on such a machine
};

// Tries each need in a child process, at the first call.
const std::vector<MachineNeed>& probe_machine();
// One of these needs. Without it, the number of instructions between two calls does not repeat.
bool has_fixed_addresses();

// The fixed processor, as far as the real one allows it.
const supervisor::FixedProcessor& fixed_processor();

// All about this machine that can change a run, although programs see a fixed one. A run records
// these facts among its inputs.
const real::Inputs& facts_of_machine();

// Says how to change each setting of this machine that can keep a simulated host from booting.
// Empty if there is no such setting.
std::string remedy_for_settings(const std::string& proc = "/proc");
// The same, but never empty.
std::string remedy_for_namespaces();

}  // namespace plumbline::programs
