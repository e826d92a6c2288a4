#include "tests/checker/support/cases.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

constexpr std::uint64_t kCommits = 300;
constexpr std::uint64_t kSeeds = checker::cases(150);

// What reading everything after damage gave.
struct Outcome {
  Status status;
  Content content;
};

class StorageDamage : public ::testing::Test {
 protected:
  // Fills an engine, flips a bit of a file whose path begins so, and reads all of it.
  static Outcome read_after_damage(std::uint64_t seed, const std::string& prefix) {
    OneEngine one(seed);
    EXPECT_TRUE(one.run([](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      for (std::uint64_t number = 1; number <= kCommits; ++number) {
        expect_ok(workload::commit(**engine, number));
      }
      expect_ok((*engine)->flush(yield));
    }));
    one.simulation.kill(kNode);
    EXPECT_TRUE(one.simulation.rot(kNode, Key("damage").with(seed), {.prefix = prefix}));
    Outcome outcome;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (engine) outcome.content = workload::read_all(**engine);
      outcome.status = engine ? (*engine)->status() : engine.error();
    }));
    return outcome;
  }
};

TEST_F(StorageDamage, ADamagedTableIsReportedWithItsNameAndNeverServed) {
  const Content expected = workload::content_after(kCommits);
  std::uint64_t reported = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const Outcome outcome = read_after_damage(seed, "kv/1/00");
    if (outcome.status) {
      EXPECT_EQ(outcome.content, expected) << "seed " << seed;
      continue;
    }
    ++reported;
    EXPECT_EQ(outcome.status.error().code, Errc::kCorrupt) << outcome.status.error().message();
    EXPECT_NE(outcome.status.error().message().find(".sst"), std::string::npos)
        << outcome.status.error().message();
  }
  EXPECT_GT(reported, 2 * kSeeds / 3);
}

TEST(StorageReadErrors, WhileTablesAreAddedLoseNoFlushedCommit) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    OneEngine one(seed);
    sim::DiskFaults faults;
    faults.read_error_ppm = 50'000;
    std::uint64_t flushed = 0;
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = std::move(*Engine::open(yield, world, "kv", kSmall));
      {
        const sim::OutsideScope outside;
        one.simulation.set_disk_faults(kNode, faults);
      }
      while (flushed < 20 && workload::commit(*engine, flushed + 1) && engine->flush(yield))
        ++flushed;
    }));
    one.simulation.set_disk_faults(kNode, {});
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      const std::uint64_t last = workload::number_of(workload::read_all(**engine));
      expect_eq(last >= flushed, true);
      for (const auto& [key, value] : workload::content_after(last))
        expect_eq((*engine)->get(key) == value, true);
    }));
  }
}

// The list of tables. Without its end, it would show an earlier state, or an empty one.
TEST_F(StorageDamage, ADamagedListOfTablesIsReported) {
  const Content expected = workload::content_after(kCommits);
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const Outcome outcome = read_after_damage(seed, "kv/1/MANIFEST");
    if (outcome.status) {
      EXPECT_EQ(outcome.content, expected) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace plumbline::storage
