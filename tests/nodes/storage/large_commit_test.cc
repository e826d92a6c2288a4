// Commits that reach RocksDB in parts.
#include <optional>
#include <string>

#include "nodes/fiber/sync.h"
#include "tests/nodes/storage/crashes.h"
#include "tests/nodes/storage/one_engine.h"

namespace plumbline::storage {
namespace {

constexpr int kLargeKeys = 100;
constexpr EngineOptions kInParts{
    .flush_bytes = 4 << 10, .cache_bytes = 32 << 10, .large_commit_bytes = 1 << 10};

// Gives all keys a value of this letter.
Status write_letter(Yield& yield, Engine& engine, char letter) {
  return engine.attempt(yield, [&] {
    for (int i = 0; i < kLargeKeys; ++i) engine.put(std::to_string(i), Bytes(64, letter));
  });
}

// '-' for no keys, and '?' for a mixture.
char letter_in(const Reader& reader) {
  std::string letters;
  const auto at = reader.cursor();
  for (at->seek(""); at->valid(); at->next()) letters += at->value().front();
  if (letters.empty()) return '-';
  return letters == std::string(kLargeKeys, letters[0]) ? letters[0] : '?';
}

TEST(LargeCommits, AreHiddenFromSnapshotsAndCheckpointsUntilTheirEnd) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto engine = std::move(*Engine::open(yield, world, "kv", kInParts));
    expect_ok(write_letter(yield, *engine, 'a'));
    expect_eq(engine->is_in_large_commit(), true);
    std::shared_ptr<machine::Capture> image;
    fiber::Event captured;
    world.tasks.spawn("checkpoint", [&](Yield& own) {
      image = *engine->checkpoint(own);
      captured.set();
    });
    expect_eq(captured.wait_until(yield, world.tasks, world.clock.now() + seconds(5)), false);
    expect_eq(engine->bytes() > 0, true);  // parts have left the memory
    expect_eq(letter_in(*engine), 'a');
    expect_eq(letter_in(*engine->snapshot_with_writes()), 'a');
    const auto during = engine->snapshot(ReadFrom::kDisk);
    expect_ok(engine->commit(yield));
    expect_eq(letter_in(*during), '-');
    expect_eq(letter_in(*engine->snapshot(ReadFrom::kDisk)), 'a');
    captured.wait(yield);

    // A loaded state takes over before its first large commit.
    const auto loaded = std::move(*Engine::load(yield, world, "kv", *image, kInParts));
    expect_eq(letter_in(*loaded), 'a');
    expect_ok(write_letter(yield, *loaded, 'b'));
    expect_ok(loaded->commit(yield));
    expect_eq(letter_in(*loaded->snapshot(ReadFrom::kDisk)), 'b');
  }));
}

TEST(LargeCommits, AreNotUsedForOneLongValue) {
  EXPECT_TRUE(OneEngine().run([](Yield& yield, World& world) {
    const auto engine = std::move(*Engine::open(yield, world, "kv", kInParts));
    expect_ok(engine->attempt(yield, [&] { engine->put("k", Bytes(64 << 10, 'a')); }));
    expect_eq(engine->is_in_large_commit(), false);
  }));
}

// None: the node has died.
std::optional<char> letter_after_start(OneEngine& one) {
  char letter = '!';
  const bool ended = one.run([&](Yield& yield, World& world) {
    if (const auto engine = Engine::open(yield, world, "kv", kInParts)) {
      letter = letter_in(**engine);
    }
  });
  return ended ? std::optional(letter) : std::nullopt;
}

class LargeCommitCrashes : public ::testing::TestWithParam<Crash> {};

TEST_P(LargeCommitCrashes, InAnyDiskCallLeaveAllOrNothing) {
  const std::string letters = "-ab";
  for (std::uint64_t call = 0;; call += kStride) {
    OneEngine one(call + 1, GetParam().options(kNode));
    std::size_t committed = 0;
    one.crash_in_call(call, GetParam().kind);
    const bool ended = one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kInParts);
      while (engine && committed < 2 && write_letter(yield, **engine, letters[committed + 1]) &&
             (*engine)->commit(yield)) {
        ++committed;
      }
    });
    if (ended) {
      EXPECT_EQ(committed, 2U);
      return;
    }
    std::optional<char> letter;
    for (std::uint64_t step = call % 23; !letter; step += 23) {
      one.crash_in_call(step, sim::CrashKind::kPower);
      letter = letter_after_start(one);
    }
    ASSERT_NE(letters.substr(committed, 2).find(*letter), letters.npos) << call << ": " << *letter;
  }
}

INSTANTIATE_TEST_SUITE_P(, LargeCommitCrashes, kCrashes, name_of_crash);

}  // namespace
}  // namespace plumbline::storage
