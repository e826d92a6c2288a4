#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "reports/campaign/retest.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/system/systems.h"

// A shrunk run has only what its failure needs with one build, so a small change of timing often
// makes it pass. Its neighbours have all faults and clients of the whole run, under other seeds.
// Some of them fail for as long as the bug exists.
//
// REQUIRES: `systems` has completed the scenarios of each run.
namespace plumbline::scenarios {

// The run before it was shrunk, without its outcome.
RunFile whole_of(const RunFile& run);
// They are numbered from 1.
RunFile neighbour_of(const RunFile& run, std::uint32_t number);

// What a regression runs beside the file itself: the whole run, and ten neighbours. Those that
// failed when it was saved are among them. Empty for a run that was shrunk before 0.4.0.
std::vector<RunFile> companions_of(const RunFile& run);

struct RetestOptions {
  unsigned jobs = 1;
  std::uint32_t neighbours = 0;  // 0: as many as were counted, and at least 20
  std::function<bool()> must_stop = [] { return false; };  // no further runs begin then
};

// Runs 20 neighbours, and up to 100 if their failures are too few for a later retest to prove a
// fix.
NeighbourCounts count_neighbours(const Systems& systems, const RunFile& run,
                                 const RetestOptions& options);

// Runs the file, the whole run and the neighbours with this build. For a crash point, the
// neighbours are all cases of the program as it is now, up to 10,000.
reports::Retest retest(const Systems& systems, const RunFile& run, const RetestOptions& options);

}  // namespace plumbline::scenarios
