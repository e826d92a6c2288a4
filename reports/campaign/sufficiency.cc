#include "reports/campaign/sufficiency.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr double kIndeterminateShareMax = 0.01;
// Fewer faults of one kind may all lack an effect by chance.
constexpr std::uint64_t kFaultsJudgedFrom = 20;

Share indeterminate_share(const VerdictCounts& counts) {
  return {count_of(counts, SeedVerdict::kIndeterminate),
          total_of(counts) - count_of(counts, SeedVerdict::kInfrastructure)};
}

std::uint64_t judged_seeds(const SuiteSummary& summary, const std::string& scenario) {
  const auto counts = summary.scenarios.find(scenario);
  if (counts == summary.scenarios.end()) return 0;
  const Share indeterminate = indeterminate_share(counts->second);
  return indeterminate.whole - indeterminate.part;
}

// "a, b, c and 4 others"
std::string first_of_many(std::vector<std::string> names) {
  constexpr std::size_t kNamedMax = 3;
  const std::size_t others = names.size() - std::min(names.size(), kNamedMax);
  names.resize(names.size() - others);
  return fmt::format("{}{}", fmt::join(names, ", "),
                     others == 0 ? "" : " and " + counted(others, "other"));
}

void add_indeterminate_scenarios(const SuiteSummary& summary, std::vector<Gap>& gaps) {
  for (const auto& [scenario, counts] : summary.scenarios) {
    const Share own = indeterminate_share(counts);
    // A sample of all stores gives many scenarios one seed, which may be indeterminate by chance.
    if (own.whole < (summary.stores.empty() ? 1 : 2) || own.part < own.whole) continue;
    gaps.push_back({Gap::Kind::kScenario,
                    own.whole == 1 ? "the only seed of scenario " + scenario + " is indeterminate"
                                   : fmt::format("all {} of scenario {} are indeterminate",
                                                 counted(own.whole, "seed"), scenario),
                    scenario});
  }
}

void add_idle_faults(const SuiteSummary& summary, std::vector<Gap>& gaps) {
  for (const auto& [kind, counts] : summary.faults) {
    if (counts.struck > 0 || counts.drawn < kFaultsJudgedFrom ||
        summary.faults_impossible.contains(kind))
      continue;
    gaps.push_back(
        {Gap::Kind::kFault,
         fmt::format("none of {} of kind {} had an effect; `explain {}` says what it needs",
                     counted(counts.drawn, "fault"), kind, kind),
         kind});
  }
}

void add_lacking_properties(const SuiteSummary& summary, std::vector<Gap>& gaps) {
  std::vector<Property> lacking = summary.properties.sorted();
  std::erase_if(lacking, [](const Property& one) { return !one.is_lacking(); });
  if (lacking.empty()) return;
  gaps.push_back(
      {Gap::Kind::kAssertion,
       fmt::format("no seed has met the assertion \"{}\"{}; run more seeds, or change the workload",
                   shortened(lacking.front().id, 200),
                   lacking.size() == 1 ? "" : " and " + counted(lacking.size() - 1, "other"))});
}

bool has_struck_in_judged_seed(const SuiteSummary& summary, const std::string& scenario,
                               const std::string& kind) {
  const auto& by_kind = summary.matrix.at(scenario);
  const auto cell = by_kind.find(kind);
  return cell != by_kind.end() && cell->second.seeds > cell->second.indeterminate;
}

void add_unmet_demands(const SuiteSummary& summary, std::vector<Gap>& gaps) {
  std::vector<std::string> without_seed;
  for (const auto& [scenario, faults] : summary.demands) {
    if (!summary.scenarios.contains(scenario)) without_seed.push_back(scenario);
    if (judged_seeds(summary, scenario) == 0) continue;
    for (const NamedFault& fault : faults) {
      const auto has_struck = [&, &name = scenario](const std::string& kind) {
        return has_struck_in_judged_seed(summary, name, kind);
      };
      const auto is_same = [&](const Gap& gap) {
        return gap.kind == Gap::Kind::kFault && gap.subject == fault.front();
      };
      if (std::ranges::any_of(fault, has_struck) || std::ranges::any_of(gaps, is_same)) continue;
      gaps.push_back({Gap::Kind::kFault,
                      fmt::format("--faults names {0}, which has struck in no seed of {1}; run "
                                  "more seeds, or see `explain {0}` for what it needs",
                                  fault.front(), scenario),
                      fault.front()});
    }
  }
  if (without_seed.empty()) return;
  gaps.push_back({Gap::Kind::kScenario,
                  fmt::format("no seed has run the scenario {}; run more seeds, or name fewer "
                              "scenarios",
                              first_of_many(without_seed))});
}

void add_gaps_of_runs(const SuiteSummary& summary, bool may_be_closed, std::vector<Gap>& gaps) {
  for (const auto& [scenario, of_scenario] : summary.gaps_of_runs) {
    for (const auto& [key, one] : of_scenario) {
      // These two are faults of the set-up, which no further seed corrects.
      const bool is_lasting =
          one.gap.kind == Gap::Kind::kBlindCheck || one.gap.kind == Gap::Kind::kDataOutsideDisk;
      const bool is_open = one.gap.kind == Gap::Kind::kDataOutsideDisk ||
                           one.seeds == judged_seeds(summary, scenario);
      if (!is_open || (may_be_closed && !is_lasting)) continue;
      gaps.push_back(one.gap);
      if (summary.scenarios.size() > 1) gaps.back().text.insert(0, scenario + ": ");
    }
  }
}

}  // namespace

std::vector<Gap> gaps_of(const SuiteSummary& summary) {
  std::vector<Gap> gaps = summary.gaps;
  const Share all = indeterminate_share(summary.verdicts);
  if (all.part > 0 && all.part == all.whole) {
    gaps.push_back({Gap::Kind::kIndeterminateSeeds, "every seed is indeterminate"});
    return gaps;
  }
  if (all.exceeds(kIndeterminateShareMax)) {
    gaps.push_back({Gap::Kind::kIndeterminateSeeds,
                    fmt::format("{} of {} are indeterminate, significantly more than 1 %",
                                with_commas(all.part), counted(all.whole, "seed"))});
  }
  // Another shard may test what this one has not, so the merge decides.
  if (!summary.lacks_shards) {
    add_indeterminate_scenarios(summary, gaps);
    add_idle_faults(summary, gaps);
    for (const std::string& probe : summary.lacking_probes())
      gaps.push_back({Gap::Kind::kProbe, "required probe " + probe + " was never reached", probe});
    add_lacking_properties(summary, gaps);
  }
  // A failure cuts its run short, and often the campaign. What it has prevented is no news.
  const bool has_failed = summary.worst_open_failure().has_value();
  add_gaps_of_runs(summary, summary.lacks_shards || has_failed, gaps);
  if (has_failed) return gaps;
  if (!summary.lacks_shards) add_unmet_demands(summary, gaps);
  for (const auto& [scenario, groups] : summary.crash_groups) {
    if (groups.part >= groups.whole) continue;
    gaps.push_back(
        {Gap::Kind::kCrashPoints,
         fmt::format("no crash point is checked in {} of {}; repeat the command to go "
                     "on, or raise --time-budget",
                     with_commas(groups.whole - groups.part), counted(groups.whole, "group")),
         scenario});
  }
  return gaps;
}

std::vector<std::string> insufficiencies(const SuiteSummary& summary) {
  std::vector<std::string> texts;
  for (const Gap& gap : gaps_of(summary)) texts.push_back(gap.text);
  return texts;
}

}  // namespace plumbline::reports
