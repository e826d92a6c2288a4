#include "reports/campaign/tracking.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kSentenceCharactersMax = 500;

bool shares_scenario(const TrackedFailure& failure, const Cluster& cluster) {
  return std::ranges::any_of(
      failure.scenarios, [&](const std::string& name) { return cluster.scenarios.contains(name); });
}

// A failure from before 0.4.0 gets the identities of the groups that have its signature. That of a
// violation is only a property, so a scenario must agree too. Returns the identities that may or
// may not be such a failure.
std::set<std::string> adopt_identities(std::vector<TrackedFailure>& earlier,
                                       const SuiteSummary& summary) {
  const auto is_old = [](const TrackedFailure& failure) { return failure.identity.empty(); };
  std::set<std::string> undecided;
  std::vector<TrackedFailure> adopted;
  for (const TrackedFailure& old : earlier) {
    if (!is_old(old)) continue;
    SuiteSummary compared{.clusters = summary.clusters};
    compare_with_baseline({old.signature}, compared);
    bool is_matched = false;
    for (const Cluster& cluster : compared.clusters) {
      if (!cluster.is_new) undecided.insert(cluster.key());
      is_matched = is_matched || !cluster.is_new;
      const bool agrees =
          cluster.verdict != SeedVerdict::kViolation || shares_scenario(old, cluster);
      if (cluster.is_new != false || !agrees) continue;
      is_matched = true;
      adopted.emplace_back(old).identity = cluster.key();
    }
    if (!is_matched) adopted.emplace_back(old).identity = old.signature;
  }
  std::erase_if(earlier, is_old);
  earlier.insert(earlier.end(), adopted.begin(), adopted.end());
  return undecided;
}

bool has_former_identity(const Cluster& cluster, const TrackedFailure& old) {
  return cluster.former_identities.contains(old.identity);
}

// An entry of an earlier release may have a coarser identity, which several failures share. Only
// one of them continues its history: that of its saved run. If that run cannot tell, and is not
// proven to be fixed, it is the only one that has occurred. Returns nothing if there is no heir.
std::string find_heir(const TrackedFailure& old, const std::vector<TrackedFailure>& earlier,
                      const RetestFailure& retest, const SuiteSummary& summary) {
  const auto is_tracked = [&](const std::string& identity) {
    return std::ranges::count(earlier, identity, &TrackedFailure::identity) > 0;
  };
  std::set<std::string> renamed;
  bool has_candidate = false;
  for (const Cluster& cluster : summary.clusters) {
    if (cluster.key() == old.identity) return {};
    if (has_former_identity(cluster, old)) renamed.insert(cluster.key());
    if (has_former_identity(cluster, old) || refines(cluster.key(), old.identity))
      has_candidate = has_candidate || !is_tracked(cluster.key());
  }
  if (!has_candidate) return {};
  const checker::Result<Retest> found = retest(old);
  std::string heir = found ? found.value().identity : "";
  const bool is_fixed = found && found.value().answer() == Retest::Answer::kFixed;
  if (heir.empty() && !is_fixed && renamed.size() == 1) heir = *renamed.begin();
  return is_tracked(heir) ? "" : heir;
}

void pass_on_histories(std::vector<TrackedFailure>& earlier, const RetestFailure& retest,
                       const SuiteSummary& summary) {
  for (TrackedFailure& old : earlier) {
    const std::string heir = find_heir(old, earlier, retest, summary);
    if (heir.empty()) continue;
    old.inherited = std::exchange(old.identity, heir);
    old.inherits_now = true;
  }
}

std::uint64_t seeds_of_scenarios(const TrackedFailure& failure, const SuiteSummary& summary) {
  std::uint64_t seeds = 0;
  for (const auto& [name, counts] : summary.scenarios) {
    if (failure.scenarios.contains(name)) seeds += total_of(counts);
  }
  return seeds;
}

// Returns the evidence.
std::string retest_unseen(TrackedFailure& failure, std::uint64_t seeds,
                          const RetestFailure& retest) {
  if (failure.standing >= Standing::kFixed) return "";
  if (seeds == 0) return "this campaign has none of its scenarios";
  const std::string none = "0 of " + counted(seeds, "seed") + "; ";
  if (failure.retest && failure.retest != Retest::Answer::kUnproven)
    return none + "retested when this campaign was first reported";
  const checker::Result<Retest> found = retest(failure);
  if (!found) return none + "no retest, because " + found.problem().reason;
  failure.retest = found.value().answer();
  const std::string& program = found.value().program;
  return none + "retest" + (program.empty() ? "" : " of " + program) + ": " +
         found.value().describe();
}

// Returns the number of seeds with each identity.
std::map<std::string, std::uint64_t> add_clusters(const SuiteSummary& summary,
                                                  std::map<std::string, TrackedFailure>& all) {
  std::map<std::string, std::uint64_t> failed;
  for (const Cluster& cluster : summary.clusters) {
    if (!is_failure(cluster.verdict)) continue;
    TrackedFailure& failure = all[cluster.key()];
    failure.identity = cluster.key();
    // Its counts are those of the bug that was fixed.
    if (failure.standing >= Standing::kFixed) failure.saved_run.clear();
    failure.former_identities.insert(cluster.former_identities.begin(),
                                     cluster.former_identities.end());
    failure.signature = cluster.signature;
    failure.verdict = cluster.verdict;
    failure.sentence = shortened(cluster.sentence, kSentenceCharactersMax);
    failure.scenarios.insert(cluster.scenarios.begin(), cluster.scenarios.end());
    failed[cluster.key()] += cluster.count;
  }
  return failed;
}

}  // namespace

void track_failures(std::optional<std::vector<TrackedFailure>> earlier, const RetestFailure& retest,
                    SuiteSummary& summary) {
  summary.has_memory = earlier.has_value();
  std::vector<TrackedFailure> before = std::move(earlier).value_or(std::vector<TrackedFailure>());
  const std::set<std::string> undecided = adopt_identities(before, summary);
  pass_on_histories(before, retest, summary);
  std::map<std::string, TrackedFailure> all;
  for (TrackedFailure& failure : before) {
    if (failure.standing == Standing::kNew) failure.standing = Standing::kKnown;
    all.emplace(failure.identity, failure);
  }
  std::map<std::string, std::uint64_t> failed = add_clusters(summary, all);
  for (auto& [identity, failure] : all) {
    const std::uint64_t seeds = seeds_of_scenarios(failure, summary);
    failure.evidence = with_commas(failed[identity]) + " of " + counted(seeds, "seed");
    if (failed[identity] == 0) failure.evidence = retest_unseen(failure, seeds, retest);
    const auto was_it = [&old = failure](const Cluster& one) {
      return has_former_identity(one, old);
    };
    if (failure.retest == Retest::Answer::kFixed && std::ranges::any_of(summary.clusters, was_it)) {
      failure.retest = Retest::Answer::kUnproven;
      failure.evidence +=
          "; but an earlier release gave this identity to failures that still occur";
    }
    failure.observe({failed[identity], seeds}, summary.occasion);
    if (failure.standing == Standing::kFixed) summary.gone.push_back(failure.signature);
    summary.tracked.push_back(failure);
  }
  std::ranges::stable_sort(summary.tracked, {}, &TrackedFailure::standing);
  for (Cluster& cluster : summary.clusters) {
    if (!summary.has_memory || !is_failure(cluster.verdict)) continue;
    const Standing standing = all.at(cluster.key()).standing;
    if (standing == Standing::kNew && undecided.contains(cluster.key())) continue;
    cluster.is_new = standing == Standing::kNew;
    cluster.is_back = standing == Standing::kBackAgain;
  }
}

checker::Result<std::vector<TrackedFailure>> read_tracked(const std::string& baseline_path) {
  if (const auto valid = read_baseline(baseline_path); !valid) return valid.problem();
  const Json json = parsed(file_content(baseline_path).value_or(""));
  std::vector<TrackedFailure> failures = tracked_in(member(json, "failures"));
  for (const Json& cluster : member(json, "clusters")) {
    const auto verdict = seed_verdict_named(text_in(cluster, "verdict"));
    if (cluster.contains("identity") || (verdict && !is_failure(*verdict))) continue;
    TrackedFailure failure{.signature = text_in(cluster, "signature"),
                           .verdict = verdict.value_or(SeedVerdict::kViolation),
                           .sentence = text_in(cluster, "sentence"),
                           .scenarios = {text_in(cluster, "scenario")}};
    for (const Json& example : member(cluster, "examples"))
      failure.scenarios.insert(text_in(example, "scenario"));
    failures.push_back(std::move(failure));
  }
  return failures;
}

}  // namespace plumbline::reports
