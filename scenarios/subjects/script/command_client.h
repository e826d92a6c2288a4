#pragma once

#include "scenarios/workload/workload.h"

namespace plumbline::harness {

// Each of its clients runs one command of ScriptClients::tests at a time. Their operations together
// are the budget of starts.
scenarios::Workload commands_workload();

}  // namespace plumbline::harness
