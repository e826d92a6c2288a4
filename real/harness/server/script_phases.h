#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "real/harness/server/declarations.h"
#include "scenarios/run/run_result.h"

// The decisions between the phases of a script's run: the rehearsal, the faults and the ending.
namespace plumbline::harness {

// Gives the clients what the script declares, and lets them begin with the rehearsal.
void begin_rehearsal(const Declarations& declared, scenarios::Stages& stages);
// What the user has to correct, if a client has failed it. The logs are in `folder`.
std::optional<std::string> explain_failed_rehearsal(const scenarios::Stages& stages,
                                                    const checker::History& history,
                                                    const std::string& folder);

// Whether a write that was called after `since` has succeeded by `until`. If the clients have only
// read so far, any operation counts.
bool has_served(const checker::History& history, TrueTime since, TrueTime until);

// One more fault of a kind that has not reached the server, at other nodes if possible. Nothing if
// each kind has reached it or has had its further tries. `periods` are those of the run so far.
std::optional<scenarios::Fault> further_try(const scenarios::Scenario& scenario,
                                            const std::vector<scenarios::FaultPeriod>& periods);

}  // namespace plumbline::harness
