#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scenarios/client/recorder.h"
#include "scenarios/run/run_result.h"
#include "scenarios/workload/workload.h"

// Decisions about the phase of faults, which also the runs of real stores need.
namespace plumbline::harness {

// When the last fault has ended, or will.
TrueTime calm_since(const std::vector<scenarios::FaultPeriod>& periods);
// Whether some faults wait for the server, so that their end is not known in advance.
bool is_paced(const scenarios::Scenario& scenario);
// Only some seeds have this kind. Many servers never meet it, so it gets no further try or caution.
bool is_occasional(const scenarios::Scenario& scenario, scenarios::FaultKind kind);

// One more fault of a kind that has not reached the server, at other nodes if possible. Nothing if
// each kind has reached it or has had its further tries. `periods` are those of the run so far, and
// `evident` the same with the evidence.
std::optional<scenarios::Fault> further_try(const scenarios::Scenario& scenario,
                                            const std::vector<scenarios::FaultPeriod>& periods,
                                            const std::vector<scenarios::FaultPeriod>& evident);

// Whether all clients have used up their operations.
bool are_idle(const std::vector<scenarios::ClientSlot>& slots, const scenarios::Recorder& recorder);
// A sentence if each fault of some kind has begun after that.
std::optional<std::string> describe_idle_clients(const std::vector<scenarios::FaultPeriod>& periods,
                                                 std::optional<TrueTime> idle_since);

}  // namespace plumbline::harness
