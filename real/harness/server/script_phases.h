#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "real/harness/server/script_observer.h"
#include "scenarios/run/run_result.h"

// The decisions between the phases of a script's run: the rehearsal, the faults and the ending.
namespace plumbline::harness {

// Gives the clients what the script declares, and lets them begin with the rehearsal.
void begin_rehearsal(const Declarations& declared, scenarios::Stages& stages);
// What the user has to correct, if a client has failed it. The logs are in `folder`.
std::optional<std::string> explain_failed_rehearsal(const scenarios::Stages& stages,
                                                    const checker::History& history,
                                                    const std::string& folder,
                                                    const Commands& commands);

// Whether a write that was called after `since` has succeeded by `until`. If the clients have only
// read so far, any operation counts.
bool has_served(const checker::History& history, TrueTime since, TrueTime until);

// When the last fault has ended, or will.
TrueTime calm_since(const std::vector<scenarios::FaultPeriod>& periods);
// Whether the next fault may begin. `lost` are the nodes that have halted over damage.
bool serves_again(const ScriptObserver& script, const std::set<NodeId>& lost,
                  const checker::History& history, TrueTime since, TrueTime now);
// Whether some faults wait for the server, so that their end is not known in advance.
bool is_paced(const scenarios::Scenario& scenario);

// After the faults: tells the clients which nodes must serve, and whether all of them are ready.
// REQUIRES: Stages::absent has the nodes that faults have taken for good.
void await_members(const ScriptObserver& script, bool is_curing, scenarios::Stages& stages);

// One more fault of a kind that has not reached the server, at other nodes if possible. Nothing if
// each kind has reached it or has had its further tries. `periods` are those of the run so far.
std::optional<scenarios::Fault> further_try(const scenarios::Scenario& scenario,
                                            const std::vector<scenarios::FaultPeriod>& periods);

}  // namespace plumbline::harness
