#pragma once

#include <string>
#include <vector>

#include "reports/suite.h"

namespace plumbline::reports {

// Why a campaign has tested too little to pass, with one sentence for each reason. The exit status
// and all reports use this one judgement.
std::vector<std::string> insufficiencies(const SuiteSummary& summary);

}  // namespace plumbline::reports
