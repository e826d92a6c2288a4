#pragma once

#include <cstdint>
#include <vector>

#include "reports/run_files.h"
#include "scenarios/explore/run_outcome.h"

namespace plumbline::scenarios {

struct ChainOfCauses {
  std::vector<reports::Why::Step> story;  // empty if the run is too long for a complete trace
  reports::Trace trace;                   // of the run itself
  std::uint64_t records_max = 0;          // of the longest run that was tried
};

// Replays a run that fails with `outcome`, as it is and without each of its decisions. The result
// does not depend on `jobs`. Errors: kIo. REQUIRES: `systems` has completed the run's scenario.
Result<ChainOfCauses> find_chain_of_causes(const Systems& systems, const RunFile& run,
                                           const RunOutcome& outcome, unsigned jobs);
// The same, if the run itself has been replayed into these files.
Result<ChainOfCauses> find_chain_of_causes(const Systems& systems, const RunFile& run,
                                           const RunOutcome& outcome, unsigned jobs,
                                           reports::RunFiles files);

}  // namespace plumbline::scenarios
