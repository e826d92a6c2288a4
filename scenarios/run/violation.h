#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/time.h"

namespace plumbline::scenarios {

// The first thing that should never have been seen.
struct Violation {
  std::string property;  // the invariant's name
  std::string sentence;
  TrueTime at;
  std::uint64_t event = 0;
  // Of a liveness failure: what is stuck, without the nodes, numbers and times of this run.
  std::string stuck = {};
};

}  // namespace plumbline::scenarios
