#pragma once

#include <string>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/protocol/preemption/preemption.h"

namespace plumbline::programs {

// Why a program cannot go on. In a step, it takes the place of Done.
struct Stopped {
  std::string kind;  // exit, killed, hang, protocol, refused, cannot-start or cannot-trace
  std::string text;
  std::vector<std::string> inputs = {};  // as in Done
  std::string calls = {};
  std::vector<sim::Preemption> preemptions = {};
  frames::Stacks stacks = {};  // of a crash, or of each thread in a hang
};

}  // namespace plumbline::programs
