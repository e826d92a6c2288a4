#pragma once

#include <string>
#include <vector>

#include "reports/campaign/gap.h"
#include "reports/campaign/suite.h"

namespace plumbline::reports {

// All that a campaign has left untested. The exit status and all reports use this one judgement.
std::vector<Gap> gaps_of(const SuiteSummary& summary);
// The texts of those gaps.
std::vector<std::string> insufficiencies(const SuiteSummary& summary);

}  // namespace plumbline::reports
