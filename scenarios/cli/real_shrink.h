#pragma once

#include <string>

#include "scenarios/cli/commands.h"

namespace plumbline::cli {

struct RealShrink {
  std::string folder;  // of the run
  std::string out;     // file for the scenario that is left
  std::uint64_t seconds_max = 0;
  bool prints_json = false;
};

// `shrink` for a run on real processes: removes faults, and measures how often the rest fails.
Exit shrink_real_run(const Program& own, const RealShrink& arguments);

}  // namespace plumbline::cli
