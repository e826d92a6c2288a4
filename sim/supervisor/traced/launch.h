#pragma once

#include <array>
#include <string>
#include <vector>

#include "sim/supervisor/traced/children.h"
#include "sim/supervisor/traced/tracee.h"

namespace plumbline::programs::supervisor {

struct Invocation {
  std::vector<std::string> words;
  std::vector<std::string> environment;
  std::string folder = {};  // only on a host
  bool logs_stdout = false;
};

// Starts a process with these three standard streams, and returns it stopped at its exec.
Tracee launch(const Invocation& invocation, const std::array<int, 3>& streams, Children& children,
              bool is_on_host);

}  // namespace plumbline::programs::supervisor
