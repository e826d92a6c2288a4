#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "scenarios/subjects/command/crash_points/call_text.h"
#include "scenarios/subjects/command/crash_points/plan.h"

namespace plumbline::crash {
namespace {

using Kind = sim::FileCall::Kind;

// Creates these files in turn, and acknowledges each. `runs` counts how often it does.
CallLog::Run creating(const std::vector<std::string>& paths, int& runs) {
  return [paths, &runs](CallLog& log) {
    ++runs;
    sim::DiskState disk;
    std::uint64_t acks = 0;
    for (const std::string& path : paths) {
      if (!log.note_call({Kind::kCreate, path}, disk, {}, acks++)) return;
      ASSERT_TRUE(disk.create(path).ok());
    }
    log.note_end(disk, {}, acks);
  };
}

std::vector<std::string> numbered_files(int count) {
  std::vector<std::string> paths;
  for (int i = 0; i < count; ++i) paths.push_back(std::to_string(i) + ".log");
  return paths;
}

std::vector<std::int64_t> all_points(Plan& plan) {
  std::vector<std::int64_t> points;
  while (const auto drawn = plan.draw(points.size() + 1).drawn)
    points.push_back(drawn->points.back().calls);
  return points;
}

TEST(CrashPlan, ARareCallComesBeforeTheManyOthers) {
  std::vector<std::string> paths = numbered_files(100);
  paths[37] = "manifest";
  int runs = 0;
  Plan plan(std::make_shared<CallLog>(creating(paths, runs), 1'000'000), "/", false, {});
  const std::vector<std::int64_t> points = all_points(plan);
  EXPECT_EQ(std::vector(points.begin(), points.begin() + 7),
            (std::vector<std::int64_t>{100, 38, 37, 0, 99, 1, 67}));
  EXPECT_EQ(std::set(points.begin(), points.end()).size(), 101);
  EXPECT_EQ(points.size(), 101);
  EXPECT_EQ(plan.draw(3).points_before, 2);
  EXPECT_EQ(plan.draw(102).points_before, 101);
  EXPECT_EQ(runs, 1);
}

TEST(CrashPlan, ALargeWorkRunsAgainForEachBatchOfPoints) {
  int runs = 0;
  const auto log = std::make_shared<CallLog>(creating(numbered_files(100), runs), 400);
  Plan plan(log, "/", false, {});
  EXPECT_EQ(all_points(plan).size(), 101);
  EXPECT_GT(runs, 2);
  EXPECT_LT(runs, 20);
  EXPECT_EQ(log->disk_at(55)->names().size(), 55);
}

TEST(CrashPlan, ALongWorkRunsOnceForItsFirstPoints) {
  int runs = 0;
  Plan plan(std::make_shared<CallLog>(creating(numbered_files(600), runs), 1'000'000), "/", false,
            {});
  EXPECT_TRUE(plan.draw(60).drawn);
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(all_points(plan).size(), 601);
}

TEST(CrashPlan, ThePointsOfARunThatDoesNotRepeatStayUnchecked) {
  int runs = 0;
  const auto run = [&](CallLog& log) { creating(numbered_files(runs == 0 ? 100 : 50), runs)(log); };
  Plan plan(std::make_shared<CallLog>(run, 400), "/", false, {});
  const scenarios::CrashSeed end = plan.draw(1'000);
  EXPECT_EQ(end.points, 101);
  EXPECT_EQ(end.points_before, 51);
}

TEST(CrashPlan, OnlyARecoveryWithNewKindsOfCallsIsCrashed) {
  int runs = 0;
  const auto recover = [&](const scenarios::CrashPoint&) {
    return std::make_shared<CallLog>(creating({"repaired"}, runs), 1'000);
  };
  Plan plan(std::make_shared<CallLog>(creating({"a", "b", "c"}, runs), 1'000), "/", false, recover);
  EXPECT_EQ(all_points(plan).size(), 4 + 1);
  EXPECT_EQ(plan.draw(5).drawn->points.size(), 2);
}

TEST(CrashText, GeneratedPartsOfANameDoNotCount) {
  for (const auto& [path, pattern] : std::vector<std::pair<std::string, std::string>>{
           {"data/wal/000017.log", "wal/*.log"},
           {"data/db/MANIFEST-000004", "db/MANIFEST-*"},
           {"data/tmp_obj_xKqTbw", "tmp_obj_*"},
           {"data/objects/ab/cdef0123456789abcdef01", "objects/*/*"},
           {"data/db/Current", "db/Current"},
           {"changes/srv/project/state", "./state"},
           {"changes/var/lib/state", "/var/lib/state"}})
    EXPECT_EQ(pattern_of(path, "/srv/project"), pattern);
}

}  // namespace
}  // namespace plumbline::crash
