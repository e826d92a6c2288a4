#pragma once

#include <string>

#include "reports/campaign/suite.h"
#include "reports/json_fields.h"

namespace plumbline::reports {

// What a campaign has tested: its seeds, the checks that they passed, the faults that struck, and
// what never ran. All forms have the same facts. Each is empty if no seed has run.

// A few lines, which shorten long lists.
std::string tested_lines(const SuiteSummary& summary);
std::string tested_markdown(const SuiteSummary& summary);
// These two have all names.
std::string tested_section(const SuiteSummary& summary);
Json tested_json(const SuiteSummary& summary);

}  // namespace plumbline::reports
