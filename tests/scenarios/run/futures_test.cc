#include "scenarios/campaign/futures.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "nodes/base/hex.h"
#include "scenarios/campaign/corpus.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/campaign/seed_job.h"
#include "tests/scenarios/run/small_run.h"

namespace plumbline::scenarios {
namespace {

RunFile short_run(Mode mode = Mode::kLiveness) {
  RunFile file = run_file(small_request(), "");
  file.scenario.mode = mode;
  file.scenario.duration_ms = mode == Mode::kLiveness ? 10'000 : 5'000;
  return file;
}

std::string replayed_hash(const RunFile& file) {
  const Result<RunFile> saved = parse_run(to_json(file), "run.json");
  return saved ? hex16(run(request_of(map_only(), *saved)).trace_hash) : saved.error().detail;
}

// Returns the last of the futures.
RunFile expect_forks_equal_replays(const RunFile& file, Duration at) {
  SimRun holder(prepare_trial(map_only(), run_before(file, at)));
  EXPECT_TRUE(holder.run_to_time(TrueTime{} + at));
  const std::vector<RunFile> futures = {with_planned_faults(file, {at, 1}),
                                        with_new_faults(file, {at, 2}),
                                        with_new_faults(file, {at, 3})};
  const std::vector<JobEnd> ends = fork_futures(
      holder, futures, {}, [](SimRun& run, std::size_t) { return answer_with_outcome(run); });
  std::set<std::string> hashes;
  for (std::size_t i = 0; i < futures.size(); ++i) {
    EXPECT_EQ(outcome_of(ends[i]).trace_hash, replayed_hash(futures[i]))
        << at.ns << " ns, " << i << ends[i].errors;
    hashes.insert(outcome_of(ends[i]).trace_hash);
  }
  EXPECT_EQ(hashes.size(), futures.size());
  return futures.back();
}

// At the start, exactly when a fault begins and ends, and in the final phase, in which faults still
// begin in safety mode.
TEST(Futures, ForkedOnesEqualTheirReplayFromTheStart) {
  for (const Mode mode : {Mode::kLiveness, Mode::kSafety}) {
    RunFile file = short_run(mode);
    for (const int ms : {0, 800, 1'200, 2'400}) {
      expect_forks_equal_replays(short_run(mode), milliseconds(ms));
      file = expect_forks_equal_replays(file, milliseconds(ms));
    }
    EXPECT_EQ(file.futures.size(), 4U);
  }
}

TEST(Futures, ChangeNothingBeforeTheirTime) {
  const auto hash_at = [](const RunFile& file, Duration at) {
    SimRun one(prepare_trial(map_only(), file));
    one.run_to_time(TrueTime{} + at);
    return one.simulation().trace().hash();
  };
  const RunFile future = with_new_faults(short_run(), {seconds(1), 5});
  EXPECT_EQ(hash_at(future, milliseconds(999)), hash_at(short_run(), milliseconds(999)));
  EXPECT_NE(hash_at(future, seconds(2)), hash_at(short_run(), seconds(2)));
}

TEST(Futures, KeepBegunFixedAndDamagingFaultsAndAllOtherOverrides) {
  RunFile file = short_run();
  file.scenario.faults.push_back(fault(6, FaultKind::kWipe, seconds(3), milliseconds(100), {1}));
  file.overrides = {{"op.enabled/1/20", 0}, {"fault.enabled/5", 0}};
  const RunFile future = with_new_faults(file, {seconds(1), 5}, {2});
  std::vector<std::uint32_t> old_ids;
  for (const Fault& one : future.scenario.faults) {
    if (one.id <= 6) old_ids.push_back(one.id);
    if (one.id <= 6) continue;
    EXPECT_GT(one.at, seconds(1));
    EXPECT_THAT(one.kind, ::testing::AnyOf(FaultKind::kKill, FaultKind::kPowerLossAll,
                                           FaultKind::kClientRestart));
  }
  EXPECT_THAT(old_ids, ::testing::ElementsAre(1, 2, 6));
  EXPECT_GT(future.scenario.faults.size(), old_ids.size());
  ASSERT_EQ(future.overrides.size(), 1U);
  EXPECT_TRUE(run(request_of(map_only(), future)).unused_overrides.empty());
}

TEST(Corpus, PrefersRareFeaturesAndEntriesThatYield) {
  Corpus corpus;
  const auto file = std::make_shared<const RunFile>();
  EXPECT_TRUE(corpus.add(file, {{1, seconds(1)}, {2, seconds(2)}, {3, seconds(3)}}));
  EXPECT_FALSE(corpus.add(file, {{1, seconds(9)}}));
  for (int i = 0; i < 20; ++i) {
    corpus.count_run(1);
    corpus.count_future(2, /*yielded=*/false);
    corpus.count_future(3, /*yielded=*/true);
  }
  std::map<Feature, int> chosen;
  for (std::uint64_t n = 0; n < 1'000; ++n) ++chosen[corpus.choose(mix(n)).feature];
  EXPECT_GT(chosen[3], 850);
  EXPECT_GT(chosen[1], 10);
  EXPECT_GT(chosen[2], 10);
}

TEST(Signature, DependsOnRelationsAndNotOnNamesOrTheLengthOfLogs) {
  const auto quiet_signature = [](std::int64_t operations, FaultKind kind, std::uint32_t node) {
    RunRequest request = small_request();
    request.scenario.workloads[0].operations = operations;
    request.scenario.faults = {fault(1, kind, seconds(1), seconds(20), {node})};
    SimRun one(request);
    one.run_to_time(TrueTime{} + seconds(15));
    return one.cluster().signature();
  };
  const std::uint64_t lagging = quiet_signature(25, FaultKind::kPause, 2);
  EXPECT_EQ(quiet_signature(40, FaultKind::kPause, 3), lagging);
  EXPECT_NE(quiet_signature(25, FaultKind::kKill, 2), lagging);
  EXPECT_NE(quiet_signature(25, FaultKind::kPause, 1), lagging) << "a deposed leader";
}

TEST(Features, ObservingThemDoesNotChangeTheRun) {
  Sightings sightings;
  SimRun observed(request_of(map_only(), short_run()));
  observe_features(observed, sightings);
  observed.run();
  EXPECT_EQ(hex16(observed.judge().trace_hash), replayed_hash(short_run()));
  EXPECT_GT(sightings.size(), 20U);
}

}  // namespace
}  // namespace plumbline::scenarios
