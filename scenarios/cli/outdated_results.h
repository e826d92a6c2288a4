#pragma once

#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "reports/campaign_records.h"

namespace plumbline::cli {

// Prepares an output directory for the campaign `next`. Results of another build, another plant or
// an earlier version of a scenario move from results.jsonl to outdated.jsonl, so that no report
// counts them. Returns a note about that, if there were any.
// Errors: kIo.
Result<std::vector<std::string>> set_outdated_results_aside(const std::string& out,
                                                            const reports::CampaignRecord& next);

}  // namespace plumbline::cli
