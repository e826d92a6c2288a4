#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "reports/campaign/suite.h"
#include "reports/json_fields.h"

namespace plumbline::reports {

// How many of some seeds have each fault kind, option and probe.
struct TraitCounts {
  std::uint64_t seeds = 0;
  std::set<std::string> scenarios;
  std::map<std::string, std::uint64_t> having;

  // A line of results.jsonl.
  void add(const Json& line);
};

// The traits that most failing seeds have, at least three, and whose confidence interval lies above
// that of the passing seeds of the same scenarios. At most three of each sort are returned.
std::vector<Trait> distinguishing_traits(
    const TraitCounts& failing, const std::map<std::string, TraitCounts>& passing_by_scenario);

// The kinds of faults that struck in the most seeds. They are a hint when no seed has passed, or
// when several kinds lead to one failure. Empty if `traits` has a fault, or if there are too few
// seeds.
std::string frequent_faults(const TraitCounts& failing, const std::vector<Trait>& traits);

}  // namespace plumbline::reports
