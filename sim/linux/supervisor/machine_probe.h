#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/linux/inputs/inputs.h"
#include "sim/linux/machine/fixed_machine.h"

namespace plumbline::supervisor {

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
// The needs that only some runs have. Such a run is refused when it meets the lack.
std::vector<MachineNeed> probe_options();
// Without these, the number of instructions between two calls does not repeat.
bool has_fixed_addresses();
inline constexpr const char* kRemedyForAddresses =
    "start the container with --security-opt seccomp=unconfined";
inline constexpr const char* kRemedyForBreakpoints =
    "use a machine whose kernel lets ptrace set the debug registers";
inline constexpr const char* kRemedyForReadOnly =
    "start the container with --security-opt seccomp=unconfined, allow user namespaces, or use a "
    "kernel with Landlock";

// /tmp and /var/tmp without symbolic links, as far as they are on a disk.
const std::set<std::string>& temporary_folders();

// The fixed processor, as far as the real one allows it.
const FixedProcessor& fixed_processor();

// All about this machine that can change a run, although programs see a fixed one. A run records
// these facts among its inputs.
const inputs::Inputs& facts_of_machine();

// Says how to change each setting of this machine that can keep a simulated host from booting.
// Empty if there is no such setting.
std::string remedy_for_settings(const std::string& proc = "/proc");
// The same, but never empty.
std::string remedy_for_namespaces();

}  // namespace plumbline::supervisor
