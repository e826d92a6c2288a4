#include "reports/sufficiency.h"

#include <fmt/format.h>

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

std::string lacking_properties(const SuiteSummary& summary) {
  std::vector<Property> lacking = summary.properties.sorted();
  std::erase_if(lacking, [](const Property& one) { return !one.is_lacking(); });
  if (lacking.empty()) return {};
  return fmt::format(
      "no seed has met the assertion \"{}\"{}; run more seeds, or change the workload",
      shortened(lacking.front().id, 200),
      lacking.size() == 1 ? "" : " and " + counted(lacking.size() - 1, "other"));
}

}  // namespace

std::vector<std::string> insufficiencies(const SuiteSummary& summary) {
  std::vector<std::string> reasons;
  const Share all = indeterminate_share(summary.verdicts);
  if (all.part > 0 && all.part == all.whole) return {"every seed is indeterminate"};
  if (all.exceeds(kIndeterminateShareMax)) {
    reasons.push_back(fmt::format("{} of {} are indeterminate, significantly more than 1 %",
                                  with_commas(all.part), counted(all.whole, "seed")));
  }
  for (const auto& [scenario, counts] : summary.scenarios) {
    // A short campaign gives many scenarios a single seed, which may be indeterminate by chance.
    const Share own = indeterminate_share(counts);
    if (own.whole < 2 || own.part < own.whole) continue;
    reasons.push_back(fmt::format("all {} of scenario {} are indeterminate",
                                  counted(own.whole, "seed"), scenario));
  }
  for (const auto& [kind, counts] : summary.faults) {
    if (counts.struck > 0 || counts.drawn < kFaultsJudgedFrom ||
        summary.faults_impossible.contains(kind))
      continue;
    reasons.push_back(
        fmt::format("none of {} of kind {} had an effect; `explain {}` says what it needs",
                    counted(counts.drawn, "fault"), kind, kind));
  }
  for (const std::string& probe : summary.lacking_probes()) {
    reasons.push_back("required probe " + probe + " was never reached");
  }
  // Another shard may reach them.
  if (const std::string reason = lacking_properties(summary);
      !reason.empty() && !summary.lacks_shards)
    reasons.push_back(reason);
  return reasons;
}

}  // namespace plumbline::reports
