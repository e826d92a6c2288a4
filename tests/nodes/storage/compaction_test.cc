// Compactions on a disk that cannot hold the tables twice, and a load that a crash interrupts.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/storage/compaction_plan.h"
#include "nodes/storage/states.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

PlannedTable table_over(std::uint64_t first, std::uint64_t last, std::uint64_t bytes) {
  return {std::to_string(first) + "-" + std::to_string(last), hex16(first), hex16(last), bytes,
          /*is_old=*/true};
}

// The last level has 100 tables of 10 bytes, each with ten keys.
Levels with_last_level() {
  Levels levels;
  for (std::uint64_t key = 0; key < 1000; key += 10)
    levels[kLastLevel].push_back(table_over(key, key + 9, 10));
  return levels;
}

TEST(CompactionPlan, SmallTableOverAllOthersIsCutBeforeItIsMerged) {
  for (const int level : {0, 5}) {
    Levels levels = with_last_level();
    levels[level].push_back(table_over(0, 999, 1));
    const CompactionStep step =
        plan_rewrite(levels, {.budget = 100, .first_level_bytes = 1000}, "").value();
    EXPECT_EQ(step.bytes, 1U);
    EXPECT_EQ(step.level, 5);
    EXPECT_EQ(step.cuts, (std::vector<Bytes>{hex16(250), hex16(500), hex16(750)}));
  }
}

TEST(CompactionPlan, PieceThatFitsIsMergedBeforeAnotherIsCutAgain) {
  Levels levels = with_last_level();
  levels[5] = {table_over(0, 249, 50), table_over(250, 259, 1)};
  const CompactionStep step =
      plan_rewrite(levels, {.budget = 100, .first_level_bytes = 1000}, "").value();
  EXPECT_EQ(step.level, kLastLevel);
  EXPECT_EQ(step.bytes, 11U);
}

TEST(CompactionPlan, WithoutSpaceAStepHasOneTableAndOneBelowIt) {
  Levels levels = with_last_level();
  levels[5] = {table_over(5, 15, 1), table_over(20, 25, 1)};
  const CompactionStep step = plan_upkeep(levels, {.first_level_bytes = 1000}).value();
  EXPECT_EQ(step.inputs, (std::vector<std::string>{"20-25", "20-29"}));
  levels[5].pop_back();
  EXPECT_EQ(plan_upkeep(levels, {.first_level_bytes = 1000}).value().cuts,
            std::vector<Bytes>{hex16(10)});
}

TEST(CompactionPlan, TablesThatShareAKeyAreCutTogether) {
  Levels levels = with_last_level();
  add_table(levels, 5, table_over(0, 991, 1));
  add_table(levels, 5, table_over(991, 995, 2));
  const CompactionStep step =
      plan_upkeep(levels, {.budget = 100, .first_level_bytes = 1000}).value();
  EXPECT_EQ(step.level, 5) << "a merge of the second would take the first, and all below it";
  EXPECT_EQ(step.bytes, 3U);
}

Bytes noise_of(std::uint64_t seed, std::size_t size) {
  Bytes bytes;
  while (bytes.size() < size) append_number(bytes, combine(seed, bytes.size()));
  return bytes;
}

constexpr EngineOptions kTables{
    .flush_bytes = 16 << 10, .cache_bytes = 32 << 10, .table_bytes = 32 << 10};

// Values in the order of a hash, until only the reserve is free. Returns what was stored.
Content fill_to_reserve(Yield& yield, World& world, Engine& engine) {
  Content content;
  for (std::uint64_t n = 0; world.disk.free_bytes(yield) > engine.compaction_bytes(); ++n) {
    const auto [key, value] = *content.emplace(hex16(mix(n)), noise_of(n, 2000)).first;
    engine.put(key, value);
    if (!expect_ok(engine.commit(yield)) || (n % 8 == 0 && !expect_ok(engine.flush(yield)))) break;
  }
  return content;
}

TEST(Compaction, DeletesThatSpanAllTablesAreCompactedWithinTheReserve) {
  sim::Options options;
  options.disk.capacity_bytes = 2 << 20;
  EXPECT_TRUE(OneEngine(1, options).run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kTables);
    if (!expect_ok(engine)) return;
    Content content = fill_to_reserve(yield, world, **engine);
    expect_eq(content.size() * 2000 > (3 << 19), true);
    std::size_t place = 0;
    std::erase_if(content, [&](const auto& one) {
      if (place++ % 5 == 0) (*engine)->erase(one.first);
      return place % 5 == 1;
    });
    expect_ok((*engine)->commit(yield));
    for (std::optional<Bytes> from(std::in_place); from;) {
      const auto next = (*engine)->rewrite_tables(yield, *from);
      if (!expect_ok(next)) return;
      from = *next;
    }
    expect_eq((*engine)->bytes() < content.size() * 2200, true);
    expect_eq(workload::read_all(**engine) == content, true);
  }));
}

TEST(Compaction, OverwritesGoOnWhenTheDataTakesMoreThanHalfOfTheDisk) {
  sim::Options options;
  options.disk.capacity_bytes = 2 << 20;
  EXPECT_TRUE(OneEngine(1, options).run([](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kTables);
    if (!expect_ok(engine)) return;
    Content content;
    for (std::uint64_t n = 0; n < 3000; ++n) {
      const Bytes key = hex16(mix(n % 600));
      (*engine)->put(key, content[key] = noise_of(n, 2000));
      if (!expect_ok((*engine)->commit(yield))) return;
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(20));
    }
    expect_eq(workload::read_all(**engine) == content, true);
  }));
}

// Returns the number of the last commit that the next start finds, if its log begins after `base`.
std::uint64_t commits_after_crash_before_take_over(LogIndex base) {
  OneEngine one;
  one.run([&one](Yield& yield, World& world) {
    const auto own = Engine::open(yield, world, "kv", kSmall);
    const auto leaders = Engine::open(yield, world, "other", kSmall);
    if (!expect_ok(own) || !expect_ok(leaders)) return;
    expect_ok(workload::commit(**own, 1, yield));
    expect_ok((*own)->flush(yield));
    expect_ok(workload::commit(**leaders, 9, yield));
    const auto image = (*leaders)->checkpoint(yield);
    const auto loaded = Engine::load(yield, world, "kv", **image, kSmall);
    if (!expect_ok(loaded) || !expect_ok((*loaded)->keep_loaded(yield, LogIndex(9)))) return;
    {
      const sim::OutsideScope outside;
      one.simulation.crash_in_disk_call(kNode, sim::CrashKind::kPower, 0);
    }
    static_cast<void>(world.disk.list(yield, "kv"));
  });
  std::uint64_t found = 0;
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    expect_ok(resume_take_over(yield, world.disk, "kv", base));
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (expect_ok(engine)) found = workload::number_of(workload::read_all(**engine));
  }));
  return found;
}

TEST(KeptState, CountsAfterACrashOnlyIfTheLogBeginsAtItsEntry) {
  EXPECT_EQ(commits_after_crash_before_take_over(LogIndex(9)), 9U);
  EXPECT_EQ(commits_after_crash_before_take_over(LogIndex(1)), 1U);
  EXPECT_EQ(commits_after_crash_before_take_over(LogIndex(90)), 1U);
}

}  // namespace
}  // namespace plumbline::storage
