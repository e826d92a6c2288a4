#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "checker/history/result.h"
#include "reports/campaign/retest.h"
#include "reports/campaign/suite.h"

// Sorts the failures of a campaign, and those of earlier ones, into new, known, fixed and the rest.
namespace plumbline::reports {

// Retests the saved run of a failure with the build of the campaign, or says why it cannot.
using RetestFailure = std::function<checker::Result<Retest>(const TrackedFailure&)>;

// Fills SuiteSummary::tracked. Without `earlier`, the campaign has no memory, and its groups get no
// status. A failure that no seed has shown is retested if one of its scenarios ran. Only that can
// call it fixed.
void track_failures(std::optional<std::vector<TrackedFailure>> earlier, const RetestFailure& retest,
                    SuiteSummary& summary);

// The failures in the suite.json of an earlier campaign. Those of a release before 0.4.0 have no
// identity, and no run for a retest.
checker::Result<std::vector<TrackedFailure>> read_tracked(const std::string& baseline_path);

// For the reports. All are empty if the campaign has no memory, or nothing to tell.
std::string tracked_section(const SuiteSummary& summary);
std::string tracked_markdown(const SuiteSummary& summary);
// Only the failures that no seed of this campaign has: the others have their groups.
std::string tracked_lines(const SuiteSummary& summary);

}  // namespace plumbline::reports
