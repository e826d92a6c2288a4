#include "scenarios/explore/neighbours.h"

#include <algorithm>
#include <set>

#include "nodes/base/hash.h"
#include "scenarios/explore/run_outcome.h"
#include "scenarios/run/checkout.h"
#include "scenarios/run/identity.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kCompanionNeighbours = 10;
constexpr std::uint32_t kNeighboursAtOnce = 20;
constexpr std::uint32_t kNeighboursMax = 100;

// A file from before 0.4.0 has no identity, but only its verdict and property.
bool has_failure_of(const RunOutcome& outcome, const RunFile& run) {
  if (!outcome.failed()) return false;
  if (!run.identity.empty()) return identity_of(run.scenario, outcome.kind) == run.identity;
  return kind_of_death(outcome.verdict, outcome.property) ==
         kind_of_death(run.verdict, run.property);
}

// The outcomes of the first runs, as far as they have begun.
std::vector<RunOutcome> outcomes_of(const Systems& systems, const std::vector<RunFile>& runs,
                                    const RetestOptions& options) {
  std::vector<RunOutcome> outcomes;
  const auto source = [&]() -> std::optional<std::pair<std::uint64_t, ForkPool::Job>> {
    if (outcomes.size() == runs.size()) return std::nullopt;
    outcomes.emplace_back();
    return std::pair(outcomes.size() - 1, trial_job(systems, runs[outcomes.size() - 1]));
  };
  const auto sink = [&](std::uint64_t i, const JobEnd& end) { outcomes[i] = outcome_of(end); };
  ForkPool({.jobs = std::max(1U, options.jobs)}).run(source, sink, options.must_stop, [] {});
  return outcomes;
}

std::vector<RunFile> neighbours_of(const RunFile& run, std::uint32_t after, std::uint32_t count) {
  std::vector<RunFile> runs;
  for (std::uint32_t i = 1; i <= count; ++i) runs.push_back(neighbour_of(run, after + i));
  return runs;
}

}  // namespace

RunFile whole_of(const RunFile& run) {
  RunFile whole{run.scenario, run.seed, run.overrides, run.plant};
  whole.futures = run.futures;
  whole.has_raft_settings = run.has_raft_settings;
  if (!run.whole) return whole;
  whole.scenario = run.whole->scenario;
  whole.seed = run.whole->seed;
  whole.overrides = run.whole->overrides;
  whole.futures = run.whole->futures;
  return whole;
}

RunFile neighbour_of(const RunFile& run, std::uint32_t number) {
  RunFile neighbour = whole_of(run);
  neighbour.seed = combine(mix(neighbour.seed), number) >> 32;
  neighbour.futures.clear();
  // Under another seed, a fault may find nothing to strike.
  std::set<FaultKind> kinds;
  for (const Fault& fault : neighbour.scenario.faults) kinds.insert(fault.kind);
  neighbour.scenario.drawn_kinds.assign(kinds.begin(), kinds.end());
  return neighbour;
}

std::vector<RunFile> companions_of(const RunFile& run) {
  if (!run.whole && !run.overrides.empty()) return {};
  std::set<std::uint32_t> numbers;
  for (const std::uint32_t failed : run.neighbours.value_or(NeighbourCounts{}).failed) {
    if (numbers.size() < kCompanionNeighbours) numbers.insert(failed);
  }
  for (std::uint32_t next = 1; numbers.size() < kCompanionNeighbours; ++next) numbers.insert(next);
  std::vector<RunFile> runs;
  if (run.whole) runs.push_back(whole_of(run));
  for (const std::uint32_t number : numbers) runs.push_back(neighbour_of(run, number));
  return runs;
}

NeighbourCounts count_neighbours(const Systems& systems, const RunFile& run,
                                 const RetestOptions& options) {
  NeighbourCounts counts;
  while (counts.runs < kNeighboursMax && !options.must_stop() &&
         !reports::proves_fix({counts.failed.size(), counts.runs}, counts.runs)) {
    const std::vector<RunFile> runs = neighbours_of(run, counts.runs, kNeighboursAtOnce);
    for (const RunOutcome& outcome : outcomes_of(systems, runs, options)) {
      ++counts.runs;
      if (has_failure_of(outcome, run)) counts.failed.push_back(counts.runs);
    }
  }
  return counts;
}

reports::Retest retest(const Systems& systems, const RunFile& run, const RetestOptions& options) {
  using Ending = reports::Retest::Ending;
  reports::Retest found;
  if (run.neighbours) found.saved = {run.neighbours->failed.size(), run.neighbours->runs};
  if (run.scenario.program) found.program = describe_program(*run.scenario.program);
  std::vector<RunFile> runs = {run};
  if (run.whole) runs.push_back(whole_of(run));
  const std::size_t own = runs.size();
  const auto counted = static_cast<std::uint32_t>(found.saved.whole);
  const std::uint32_t wanted =
      options.neighbours != 0 ? options.neighbours : std::max(counted, kNeighboursAtOnce);
  for (RunFile& neighbour : neighbours_of(run, 0, wanted)) runs.push_back(std::move(neighbour));
  const std::vector<RunOutcome> outcomes = outcomes_of(systems, runs, options);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const RunOutcome& outcome = outcomes[i];
    Ending ending = outcome.verdict == name_of(RunVerdict::kPass) ? Ending::kPass : Ending::kOpen;
    if (has_failure_of(outcome, run)) {
      ending = Ending::kSameFailure;
    } else if (outcome.failed()) {
      ending = Ending::kOtherFailure;
      found.other_failures.insert(identity_of(run.scenario, outcome.kind));
    }
    (i < own ? found.own : found.neighbours).push_back(ending);
  }
  return found;
}

}  // namespace plumbline::scenarios
