#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/campaign/fork_pool.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/run_file.h"

// A future is a run that equals another up to some time, and continues under another seed.
namespace plumbline::scenarios {

// The key of the decision that the fault happens at all.
std::string fault_key(const Fault& fault);
// The faults that no override takes away.
std::vector<Fault> enabled_faults(const RunFile& run);
// Removes these faults from the scenario, and their overrides too.
void erase_faults(RunFile& run, const std::function<bool(const Fault&)>& unwanted);

// The run without its outcome, and without the futures that begin at this time or later.
RunFile run_before(const RunFile& run, Duration at);
// Its future with the faults that it has planned. REQUIRES: whole microseconds.
RunFile with_planned_faults(const RunFile& run, const Future& future);
// Its future in which new faults replace those that have not begun. Each has the kind, the amount
// and the duration of some fault of the run, but a new time and new nodes.
//
// The faults with the ids of `fixed` are neither replaced nor copied. The same holds for faults
// that change members, stay, or may cost a node: these influence a run from its start.
RunFile with_new_faults(const RunFile& run, const Future& future,
                        const std::set<std::uint32_t>& fixed = {});

// Calls `finish` with the index of each future, in a copy of this process that has branched
// `holder` into it. A future thereby costs only its remainder. The ends are in the order of the
// futures. REQUIRES: `holder` has run to the time at which the last future of each file begins.
// Its scenario has no program.
std::vector<JobEnd> fork_futures(SimRun& holder, const std::vector<RunFile>& futures,
                                 ForkPool::Options limits,
                                 const std::function<std::string(SimRun&, std::size_t)>& finish);

}  // namespace plumbline::scenarios
