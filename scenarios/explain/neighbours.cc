#include "scenarios/explain/neighbours.h"

#include <algorithm>
#include <set>

#include "nodes/base/hash.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/run/checkout.h"
#include "scenarios/run/identity.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kCompanionNeighbours = 10;
constexpr std::uint32_t kNeighboursAtOnce = 20;
constexpr std::uint32_t kNeighboursMax = 100;
constexpr std::uint32_t kCrashCasesMax = 10'000;

// A file from before 0.4.0 has no identity, but only its verdict and property.
bool has_failure_of(const RunOutcome& outcome, const RunFile& run) {
  if (!outcome.failed()) return false;
  if (!run.identity.empty())
    return has_identity(run.scenario, outcome.kind, outcome.former_kind, run.identity);
  if (outcome.former_kind.starts_with(kind_of_death(run.verdict, run.property) + "/")) return true;
  return kind_of_death(outcome.verdict, outcome.property) ==
         kind_of_death(run.verdict, run.property);
}

// Also notes another failure in `found`.
reports::Retest::Ending ending_of(const RunOutcome& outcome, const RunFile& run,
                                  reports::Retest& found) {
  using enum reports::Retest::Ending;
  if (has_failure_of(outcome, run)) {
    if (found.identity.empty()) found.identity = identity_of(run.scenario, outcome.kind);
    return kSameFailure;
  }
  if (!outcome.failed()) return outcome.verdict == name_of(RunVerdict::kPass) ? kPass : kOpen;
  found.other_failures.insert(identity_of(run.scenario, outcome.kind));
  // A failed assertion ends no run, so it has not kept this failure from showing.
  return outcome.passes_otherwise ? kPass : kOtherFailure;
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

// A fix moves the points, so all cases are checked again, until one fails in the same way.
reports::Retest retest_crash_points(const Systems& systems, const RunFile& run,
                                    const RetestOptions& options) {
  reports::Retest found{.program = describe_program(*run.scenario.program)};
  Scenario all = run.scenario;
  std::optional<CrashSpec>& crash = all.program->server->crash;
  crash = {.fails_calls = crash->fails_calls};
  const std::uint64_t seeds_max = options.neighbours != 0 ? options.neighbours : kCrashCasesMax;
  std::uint64_t seed = 0;
  const auto source = [&]() -> std::optional<std::pair<std::uint64_t, ForkPool::Job>> {
    const CrashSeed next = systems.of(all).draw_crash(all, seed + 1);
    found.crash_points = {next.points_before, next.points};
    if (!next.drawn || seed == seeds_max) return std::nullopt;
    RunFile one = whole_of(run);
    one.scenario.program->server->crash = next.drawn;
    return std::pair(++seed, trial_job(systems, one));
  };
  const auto sink = [&](std::uint64_t, const JobEnd& end) {
    found.neighbours.push_back(ending_of(outcome_of(end), run, found));
  };
  const auto stop = [&] { return options.must_stop() || found.now().part > 0; };
  ForkPool({.jobs = std::max(1U, options.jobs)}).run(source, sink, stop, [] {});
  return found;
}

}  // namespace

RunFile whole_of(const RunFile& run) {
  RunFile whole{run.scenario, run.seed, run.overrides, run.plant};
  whole.futures = run.futures;
  whole.identity = run.identity;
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
  if ((!run.whole && !run.overrides.empty()) || run.scenario.has_crash_points()) return {};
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
  if (run.scenario.has_crash_points()) return counts;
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
  if (run.scenario.has_crash_points()) return retest_crash_points(systems, run, options);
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
  for (std::size_t i = 0; i < outcomes.size(); ++i)
    (i < own ? found.own : found.neighbours).push_back(ending_of(outcomes[i], run, found));
  return found;
}

}  // namespace plumbline::scenarios
