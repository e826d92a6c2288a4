#include <algorithm>

#include "checker/history/whole_file.h"
#include "reports/campaign/suite.h"
#include "reports/json_fields.h"

namespace plumbline::reports {

checker::Result<std::set<std::string>> read_baseline(const std::string& path) {
  using Kind = checker::Problem::Kind;
  const auto content = checker::read_whole_file(path);
  if (!content) {
    return checker::Problem{
        .kind = Kind::kIo, .file = path, .reason = "the baseline " + content.problem().reason};
  }
  const Json json = parsed(content.value());
  if (count_in(json, "format") != 1 || !member(json, "clusters").is_array()) {
    return checker::Problem{
        .kind = Kind::kMalformed,
        .file = path,
        .reason = "is no baseline; name the suite.json of an earlier campaign, saved as UTF-8"};
  }
  std::set<std::string> signatures;
  for (const Json& cluster : member(json, "clusters"))
    signatures.insert(text_in(cluster, "signature"));
  return signatures;
}

void compare_with_baseline(const std::set<std::string>& baseline, SuiteSummary& summary) {
  // 0.2.0 grouped liveness failures by their faults. Such a group may be any of today's groups.
  const auto by_faults = [](const std::string& signature) {
    return signature.starts_with("liveness/liveness");
  };
  std::set<std::string> gone = baseline;
  for (Cluster& cluster : summary.clusters) {
    cluster.is_new = !baseline.contains(cluster.signature);
    gone.erase(cluster.signature);
    if (cluster.verdict != SeedVerdict::kLiveness || by_faults(cluster.signature)) continue;
    if (*cluster.is_new && std::ranges::any_of(baseline, by_faults)) cluster.is_new.reset();
    std::erase_if(gone, by_faults);
  }
  // 0.2.0 grouped assertions and calls of the machine without their stack.
  for (Cluster& cluster : summary.clusters) {
    const bool has_died =
        cluster.verdict == SeedVerdict::kCrash || cluster.verdict == SeedVerdict::kNondeterminism;
    const std::string without_stack = cluster.signature.substr(0, cluster.signature.rfind(" in "));
    if (!has_died || !baseline.contains(without_stack)) continue;
    cluster.is_new = false;
    gone.erase(without_stack);
  }
  summary.gone.assign(gone.begin(), gone.end());
}

}  // namespace plumbline::reports
