#pragma once

#include <set>
#include <string>
#include <vector>

#include "reports/campaign/campaign_records.h"
#include "scenarios/spec/scenario.h"

// One output directory can have the results of several programs. A program is a script, a Compose
// file, a node or a line for the shell, as its command and folder name it. So an edit of a script
// gives another version of the same program. All of Plumbline's own systems count as one.
namespace plumbline::cli {

// Of campaigns.jsonl.
std::vector<reports::CampaignRecord> campaigns_in(const std::string& out);

// The scenarios that other programs than that of `next` have run.
std::set<std::string> scenarios_of_other_programs(
    const std::vector<reports::CampaignRecord>& records, const reports::CampaignRecord& next);

// The name of the scenario, followed by a hash if another program already has results of that name.
std::string name_among_programs(const std::vector<reports::CampaignRecord>& records,
                                const scenarios::Scenario& scenario);

// Removes the campaigns of these scenarios, and returns `results` without their lines.
std::string leave_out(const std::set<std::string>& scenarios,
                      std::vector<reports::CampaignRecord>& records, const std::string& results);

}  // namespace plumbline::cli
