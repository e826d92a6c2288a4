#pragma once

#include <string>
#include <vector>

#include "scenarios/campaign/crashes/black_box.h"

namespace plumbline::scenarios {

// The stack of a dead job, as far as it tells something about the cause.
struct DeathStack {
  std::vector<std::string> lines;  // for readers, innermost first
  // The innermost frame outside of libraries and the simulator: "Server::answer (main.cc:40)". Of
  // an endless event, the innermost that it never left. Of a recursion, one that repeats.
  std::string culprit;
  int line = 0;
  // The culprit and up to two callers. The names have no scope, which only some builds know.
  std::vector<std::string> functions;
  bool is_in_allocator = false;
};

DeathStack read_stack(const BlackBox& box);

}  // namespace plumbline::scenarios
