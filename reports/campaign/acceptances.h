#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checker/history/result.h"
#include "reports/campaign/suite.h"

namespace plumbline::reports {

// A failure that does not fail the job, up to and including a day.
struct Acceptance {
  std::string identity;
  std::string until;                  // "2027-01-31"
  bool is_older_than_ledger = false;  // so the failure may have been fixed, and be back
};

// `text` is UTF-8 with LF. Each line has an identity, a date, and perhaps a reason. Lines that
// begin with # are comments.
checker::Result<std::vector<Acceptance>> parse_acceptances(std::string_view text,
                                                           const std::string& file_name);

// Marks the failures that are accepted today, and notes the lines that have no effect any more. A
// failure that is back again needs a line from after its return. REQUIRES: track_failures() has
// run.
void accept_failures(const std::vector<Acceptance>& acceptances, const std::string& today,
                     SuiteSummary& summary);

}  // namespace plumbline::reports
