#pragma once

#include <sys/ptrace.h>
#include <sys/resource.h>

#include <array>
#include <string>
#include <vector>

#include "sim/linux/machine/fixed_machine.h"
#include "sim/linux/supervisor/children.h"
#include "sim/linux/supervisor/filter.h"
#include "sim/linux/supervisor/tracee.h"

namespace plumbline::supervisor {

inline constexpr long kTraceOptions = PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP |
                                      PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE |
                                      PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK;

struct Invocation {
  std::vector<std::string> words;
  std::vector<std::string> environment;
  std::string folder = {};  // or empty for that of the supervisor
  bool logs_stdout = false;
  bool leaves_group = true;  // of the supervisor, which may get signals from a terminal
  Limits limits = fixed_limits();
};

// Of a real process, or with 0 of this one, up to its hard limit.
void set_soft_limit(pid_t process, int resource, rlim_t value);

// Starts a process with these three standard streams, and returns it stopped at its exec.
// Invariant: the process is traced before it has the filter, and no instruction of the program has
// run yet. Throws Stopped.
Tracee launch(const Invocation& invocation, const std::array<int, 3>& streams, Children& children,
              Passing passing);

}  // namespace plumbline::supervisor
