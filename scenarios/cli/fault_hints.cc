#include "scenarios/cli/fault_hints.h"

#include <algorithm>
#include <set>

#include "reports/campaign/suite.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/spec/seeds.h"

namespace plumbline::cli {
namespace {

constexpr std::size_t kHintsMax = 3;

// Empty unless the run passes without its faults.
std::string hint_about_run(const Program& program, const std::string& folder) {
  Result<scenarios::RunFile> run = load_run_argument(program, folder);
  if (!run || run->scenario.faults.empty()) return {};
  std::set<scenarios::FaultKind> kinds;
  for (const scenarios::Fault& fault : run->scenario.faults) kinds.insert(fault.kind);
  run->scenario.faults.clear();
  const auto ends = scenarios::ForkPool({.interrupted = interrupted})
                        .run_all({scenarios::trial_job(program.systems, *run)});
  if (outcome_of(ends.front()).verdict != name_of(scenarios::RunVerdict::kPass)) return {};
  return "seed " + scenarios::seed_text(run->seed) + " (" + run->property +
         ") passes without faults that you did not name: " +
         scenarios::names_of({kinds.begin(), kinds.end()}) +
         "; if the node need not survive them, pass --faults none, or use maelstrom test";
}

}  // namespace

std::vector<std::string> hints_about_faults(const Program& program,
                                            const std::vector<scenarios::Scenario>& suite,
                                            const std::string& out) {
  if (suite.size() != 1 || !suite[0].subject().gets_fault_hints || !suite[0].faults.empty())
    return {};
  const scenarios::Scenario& scenario = suite[0];
  if (scenario.swarm && !scenario.swarm->kinds.empty()) return {};
  const auto summary = reports::read_suite(out + "/results.jsonl", {});
  if (!summary || interrupted()) return {};
  std::vector<reports::Cluster> groups = summary.value().clusters;
  std::erase_if(groups, [&](const auto& group) { return group.first().scenario != scenario.name; });
  if (!scenario.swarm && groups.empty() && scenario.cluster.nodes.low > 1)
    return {scenario.name + " ran without faults; to test with some, pass --faults partition"};
  groups.resize(std::min(groups.size(), kHintsMax));
  std::vector<std::string> hints;
  for (const reports::Cluster& group : groups) {
    if (is_failure(group.verdict) && group.verdict != reports::SeedVerdict::kNondeterminism)
      hints.push_back(hint_about_run(program, out + "/" + group.first().run));
  }
  std::erase(hints, "");
  return hints;
}

}  // namespace plumbline::cli
