#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "reports/run/run_files.h"
#include "scenarios/campaign/run_outcome.h"

namespace plumbline::scenarios {

struct ChainOfCauses {
  std::vector<reports::Why::Step> story;  // empty if the run is too long for a complete trace
  reports::Trace trace;                   // of the run itself
  std::uint64_t records_max = 0;          // of the longest run that was tried
};

// Replays a run that fails with `outcome`, as it is and without each of its decisions. The result
// does not depend on `jobs`. Once `must_stop` holds, it leaves out the remaining decisions, and the
// chain is coarser. Errors: kIo. REQUIRES: `systems` has completed the run's scenario.
Result<ChainOfCauses> find_chain_of_causes(
    const Systems& systems, const RunFile& run, const RunOutcome& outcome, unsigned jobs,
    const std::function<bool()>& must_stop = [] { return false; });
// The same, if the run itself has been replayed into these files.
Result<ChainOfCauses> find_chain_of_causes(
    const Systems& systems, const RunFile& run, const RunOutcome& outcome, unsigned jobs,
    reports::RunFiles files, const std::function<bool()>& must_stop = [] { return false; });

}  // namespace plumbline::scenarios
