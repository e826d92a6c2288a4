#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "reports/run/why.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

struct CauseOptions {
  unsigned jobs = 1;
  std::uint64_t futures = 32;  // for each point of a curve; 0: only the chain of causes
  // If the futures of a long run would have more trace records than about this, it gets fewer of
  // them, and a coarser curve. Unlike a limit on time, this gives the same result on every machine.
  std::uint64_t records_max = UINT64_MAX;
  // Called when the story is known, before the futures begin, or with the reason why there is none.
  std::function<void(const Result<reports::Why>&)> on_story = {};
  // The runs of a program are slow. So this gets the story of its first replay, before any other
  // run begins. That replay has written the files of the run into `directory`, unless that is
  // empty.
  std::function<void(const reports::Why&)> on_first_story = {};
  std::string directory = {};
};

// Finds the chain of causes of a failure. Then finds out when the failure became likely, by
// counting the futures of the run that fail in the same way. The result does not depend on `jobs`.
// `tick` gets the number of futures so far. Returns nothing when the run does not fail. REQUIRES:
// `systems` has completed the run's scenario.
std::optional<reports::Why> find_causes(const Systems& systems, const RunFile& run,
                                        const CauseOptions& options,
                                        const std::function<void(std::uint64_t)>& tick);

}  // namespace plumbline::scenarios
