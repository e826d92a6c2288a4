#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"
#include "sim/linux/inputs/inputs.h"
#include "sim/linux/inputs/secrets.h"

namespace plumbline::programs {

// A short run of a program before its seeds.
struct Trial {
  Status works;
  inputs::Inputs inputs = {};  // also if it has failed
  bool has_run = false;  // of a Maelstrom node: it has started, so a run can repeat its failure
};
// It may add variables to the program.
using TryProgram = std::function<Trial(scenarios::ProgramSpec&)>;

// Decides where the program of the file `origin` runs, and with which variables. It runs in the
// user's checkout. As far as it then reads the same files, it sees the recorded path and the
// recorded variables, so that the run repeats. Errors: those of its trial.
Status settle_program(scenarios::Scenario& scenario, std::string_view origin,
                      const TryProgram& try_out);

// A file has NAME=${NAME} for each secret of its program, and the shell has the value. Without one,
// the run would test something else. Errors: kInvalid, which names those that the shell lacks.
Status check_secrets(const scenarios::ProgramSpec& program, std::string_view origin);
inputs::Secrets secrets_of(const scenarios::ProgramSpec& program);

// All variables of a settled program, sorted, with the values of its secrets.
std::vector<std::string> environment_of(const scenarios::ProgramSpec& program);
// The inputs that are no paths: its command, its variables, and the facts of the machine.
inputs::Inputs settings_of(const scenarios::Scenario& scenario);

// A sentence about what this machine lacks to supervise the program, with the remedy; or empty.
std::string lacks_of_machine(const scenarios::ProgramSpec& program);
// Prints that sentence, and what makes runs differ from those of other machines, at most once in a
// process.
void note_lacks_of_machine(const scenarios::ProgramSpec& program);

}  // namespace plumbline::programs
