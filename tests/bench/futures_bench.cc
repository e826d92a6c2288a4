// What a future costs beside a whole run, and whether it equals its replay from the start:
// futures_bench [RUNS]. Each run has 20 futures, at five times. Half of them have new faults.

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "nodes/base/hash.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/stores/controller/controller_system.h"
#include "scenarios/stores/etcd/mvcc_system.h"
#include "scenarios/stores/map/map_system.h"
#include "scenarios/stores/partition/partition_system.h"
#include "scenarios/stores/ring/ring_system.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kSuites[] = {"default", "mvcc", "controller", "ring-membership",
                                   "partition-data"};
constexpr std::int64_t kTimes = 5;
constexpr std::uint64_t kFuturesPerTime = 4;

struct Tally {
  std::uint64_t futures = 0;
  std::uint64_t differ = 0;
  std::uint64_t forked_us = 0;
  std::uint64_t replayed_us = 0;
};

std::vector<Scenario> load_folder(const Systems& systems, const std::string& suite) {
  const std::filesystem::directory_iterator folder(std::filesystem::path(SUITES) / suite);
  std::vector<Scenario> scenarios;
  for (const std::filesystem::path& path :
       std::set<std::filesystem::path>(begin(folder), end(folder))) {
    Result<Scenario> scenario = load_scenario(path);
    PLUMB_ASSERT(scenario && systems.complete(*scenario, path.string()), path.string());
    scenarios.push_back(std::move(*scenario));
  }
  return scenarios;
}

void measure(const Systems& systems, const RunFile& run, Tally& tally) {
  SimRun holder(prepare_trial(systems, run));
  for (std::int64_t time = 0; time < kTimes; ++time) {
    const Duration at =
        milliseconds(faults_end(run.scenario).ns / 1'000'000 * (2 * time + 1) / (2 * kTimes));
    if (!holder.run_to_time(TrueTime{} + at)) return;
    std::vector<RunFile> futures;
    std::vector<ForkPool::Job> replays;
    for (std::uint64_t n = 0; n < kFuturesPerTime; ++n) {
      const Future future{at, combine(mix(run.seed), tally.futures + n)};
      futures.push_back(n % 2 == 0 ? with_planned_faults(run, future)
                                   : with_new_faults(run, future));
      replays.push_back(trial_job(systems, *parse_run(to_json(futures.back()), "future")));
    }
    const auto forked = fork_futures(
        holder, futures, {}, [](SimRun& one, std::size_t) { return answer_with_outcome(one); });
    const auto replayed = ForkPool({}).run_all(replays);
    for (std::size_t i = 0; i < futures.size(); ++i) {
      const std::string hash = outcome_of(forked[i]).trace_hash;
      ++tally.futures;
      tally.differ += hash.empty() || hash != outcome_of(replayed[i]).trace_hash ? 1 : 0;
      tally.forked_us += forked[i].cpu_us;
      tally.replayed_us += replayed[i].cpu_us;
    }
  }
}

int run_bench(std::uint64_t runs) {
  const Systems systems("plumbline", {map_system(), mvcc_system(), controller_system(),
                                      ring_system(), partition_system()});
  std::printf(
      "| suite | futures | other hash in the replay | ms for a future | ms for a whole run | ratio "
      "|\n|---|---|---|---|---|---|\n");
  bool all_equal = true;
  for (const char* const suite : kSuites) {
    const std::vector<Scenario> scenarios = load_folder(systems, suite);
    Tally tally;
    for (std::uint64_t seed = 1; seed <= runs / std::size(kSuites); ++seed) {
      measure(systems,
              run_file(draw_request(systems, scenarios[seed % scenarios.size()], seed), ""), tally);
    }
    const auto ms = [&](std::uint64_t us) {
      return static_cast<double>(us) / 1e3 / static_cast<double>(tally.futures);
    };
    std::printf("| `%s` | %lu | %lu | %.0f | %.0f | %.2f |\n", suite, tally.futures, tally.differ,
                ms(tally.forked_us), ms(tally.replayed_us),
                ms(tally.forked_us) / ms(tally.replayed_us));
    std::fflush(stdout);
    all_equal = all_equal && tally.differ == 0;
  }
  return all_equal ? 0 : 1;
}

}  // namespace
}  // namespace plumbline::scenarios

int main(int argc, char** argv) {
  return plumbline::scenarios::run_bench(argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 50);
}
