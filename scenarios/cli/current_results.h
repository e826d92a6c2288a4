#pragma once

#include "scenarios/campaign/campaign.h"
#include "scenarios/cli/outdated_results.h"

// Which earlier results of a program a campaign may reuse.
namespace plumbline::cli {

// Those whose inputs are all known and unchanged. Empty if the campaign has no program.
WhyOutdated test_of_inputs(const scenarios::CampaignOptions& campaign);

inline std::optional<std::string> no_result_is_current(const reports::Json& /*line*/) { return ""; }

}  // namespace plumbline::cli
