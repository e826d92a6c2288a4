#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "reports/campaign/campaign_records.h"
#include "reports/json_fields.h"

namespace plumbline::cli {

// Gets a line of results.jsonl. Returns why it no longer counts, such as "./node.py has changed".
using WhyOutdated = std::function<std::optional<std::string>(const reports::Json& line)>;

// Prepares an output directory for the campaign `next`. Results of another build, another plant or
// an earlier version of a scenario move from results.jsonl to outdated.jsonl, so that no report
// counts them. So do all results of a scenario if `why_outdated` objects to one. Returns a note
// about that, if there were any. The results of another program move only with another build of
// Plumbline itself.
// Errors: kIo.
Result<std::vector<std::string>> set_outdated_results_aside(const std::string& out,
                                                            const reports::CampaignRecord& next,
                                                            const WhyOutdated& why_outdated = {});

}  // namespace plumbline::cli
