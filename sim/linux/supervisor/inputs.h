#pragma once

#include <string>

#include "sim/linux/threads/program.h"

// Collects the paths of the machine that a program uses, in Program::new_inputs.
//
// Invariant: each path is absolute, and is added once.
namespace plumbline::supervisor {

// Before the models see the call. Returns whether the call is a *lookup*: it only asks about a name
// of the machine, or tries one that does not exist. How many lookups a program makes depends on its
// PATH and on the depth of its folder.
bool note_path_of_call(Program& program, const Thread& thread, const Call& call);

// REQUIRES: the thread has stopped at an exec.
void note_executable(Program& program, const Thread& thread);
// For a path of the host, which the program uses without naming it.
void note_input(Program& program, const std::string& path, bool is_folder = false);

}  // namespace plumbline::supervisor
