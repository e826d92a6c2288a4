// Engines that start without a file, without space, or without descriptors.

#include <string>
#include <vector>

#include "nodes/storage/sqlite_store.h"
#include "nodes/storage/states.h"
#include "tests/nodes/storage/crashes.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

constexpr std::uint64_t kFlushedCommits = 100;

void set_full(OneEngine& one, bool is_full) {
  const sim::OutsideScope outside;
  sim::DiskFaults faults;
  faults.full = is_full;
  one.simulation.set_disk_faults(kNode, faults);
}

void fill_engine(Yield& yield, World& world) {
  const auto engine = Engine::open(yield, world, "kv", kSmall);
  for (std::uint64_t i = 1; i <= kFlushedCommits; ++i) expect_ok(workload::commit(**engine, i));
  expect_ok((*engine)->flush(yield));
}

OneEngine::Body expect_commits(std::uint64_t commits) {
  return [commits](Yield& yield, World& world) {
    const auto engine = Engine::open(yield, world, "kv", kSmall);
    if (expect_ok(engine))
      expect_eq(workload::read_all(**engine), workload::content_after(commits));
  };
}

TEST(EngineStart, AMissingOrEmptyFileIsNamedOrNotNeeded) {
  std::vector<std::string> names{""};
  std::size_t refusals = 0;
  for (std::size_t i = 0; i < 2 * names.size(); ++i) {
    OneEngine one;
    ASSERT_TRUE(one.run(fill_engine));
    ASSERT_TRUE(one.run([&](Yield& yield, World& world) {
      names = *world.disk.list(yield, "kv/1");
      const std::string& name = names[i / 2];
      expect_ok(world.disk.rename(yield, "kv/1/" + name, "taken"));
      if (i % 2 == 1) expect_ok(world.disk.open(yield, "kv/1/" + name, OpenMode::kCreate));
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (engine) return;
      ++refusals;
      expect_eq(engine.error().code, Errc::kCorrupt);
      if (engine.error().message().find(name) == std::string::npos) expect_ok(engine);
      expect_ok(world.disk.rename(yield, "taken", "kv/1/" + name));
      expect_eq(*world.disk.list(yield, "kv/1"), names);
    }));
    EXPECT_TRUE(one.run(expect_commits(kFlushedCommits)));
  }
  EXPECT_GE(refusals, 4U);
}

TEST(EngineStart, OnAFullDiskItTakesCommitsAndFlushesThemLater) {
  for (const std::uint64_t last : {kFlushedCommits, kFlushedCommits + 5}) {
    OneEngine one;
    ASSERT_TRUE(one.run(fill_engine));
    set_full(one, true);
    EXPECT_TRUE(one.run(expect_commits(kFlushedCommits)));
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      for (std::uint64_t i = kFlushedCommits + 1; i <= last; ++i) {
        expect_ok(workload::commit(**engine, i));
        expect_eq((*engine)->flush(yield).error().code, Errc::kNoSpace);
      }
      set_full(one, false);
      const auto image = (*engine)->checkpoint(yield);
      if (!expect_ok(image)) return;
      const auto copy = Engine::load(yield, world, "copy", **image, kSmall);
      if (expect_ok(copy)) expect_eq(workload::read_all(**copy), workload::content_after(last));
    }));
    EXPECT_TRUE(one.run(expect_commits(last)));
  }
}

TEST(EngineStart, WithoutOpenTablesAReaderOutlivesAReplacedState) {
  OneEngine one;
  ASSERT_TRUE(one.run(fill_engine));
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    EngineOptions options = kSmall;
    options.open_tables_max = 0;
    auto old = Engine::open(yield, world, "kv", options);
    auto reader = (*old)->snapshot(ReadFrom::kDisk);
    const auto loaded = Engine::load(yield, world, "kv", **(*old)->checkpoint(yield), options);
    expect_ok((*loaded)->take_over(yield));
    old->reset();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(10));
    expect_eq(workload::read_all(*reader), workload::content_after(kFlushedCommits));
    reader.reset();
    world.tasks.sleep_until(yield, world.clock.now() + seconds(10));
    expect_eq(*world.disk.list(yield, "kv"), std::vector<std::string>{"2"});
  }));
}

void add_row(SqliteStore& store) {
  store.database().run("CREATE TABLE IF NOT EXISTS blobs(bytes)");
  store.database().run("INSERT INTO blobs VALUES(?)", {SqlBlob{Bytes(10'000, 'x')}});
}

void open_and_add_row(Yield&, World& world) { add_row(**SqliteStore::open(world, "db")); }

// -1: the database cannot be read.
std::int64_t count_rows(Yield& yield, SqliteStore& store) {
  std::int64_t rows = 0;
  const Status read = store.read(yield, [&](Sqlite& reader) {
    reader.run("SELECT bytes FROM blobs", {},
               [&](const SqlRow& row) { rows += row.bytes(0) == Bytes(10'000, 'x') ? 1 : 0; });
  });
  return read ? rows : -1;
}

TEST(SqliteStart, OnAFullDiskItTakesCommitsAndWritesThemLater) {
  OneEngine one;
  ASSERT_TRUE(one.run(open_and_add_row));
  set_full(one, true);
  EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
    const auto store = SqliteStore::open(world, "db");
    if (!expect_ok(store)) return;
    for (int i = 0; i < 3; ++i) add_row(**store);
    expect_eq((*store)->checkpoint(yield).error().code, Errc::kNoSpace);
    expect_eq(count_rows(yield, **store), 4);
    set_full(one, false);
    add_row(**store);
  }));
  EXPECT_TRUE(one.run([](Yield& yield, World& world) {
    expect_eq(count_rows(yield, **SqliteStore::open(world, "db")), 5);
  }));
}

class SqliteWithoutLog : public ::testing::TestWithParam<Crash> {};
INSTANTIATE_TEST_SUITE_P(All, SqliteWithoutLog, kCrashes, name_of_crash);

TEST_P(SqliteWithoutLog, HalfACheckpointIsNeverServed) {
  bool ended = false;
  int refusals = 0;
  for (std::uint64_t call = 0; !ended; ++call) {
    OneEngine one(call + 1, GetParam().options(kNode));
    ASSERT_TRUE(one.run(open_and_add_row) && one.run(open_and_add_row));
    one.crash_in_call(call, GetParam().kind);
    ended =
        one.run([](Yield&, World& world) { static_cast<void>(SqliteStore::open(world, "db")); });
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      expect_ok(world.disk.rename(yield, "db/1/state.db-wal", "taken"));
      const auto store = SqliteStore::open(world, "db");
      if (store) return expect_eq(count_rows(yield, **store) >= 1, true);
      ++refusals;
      expect_eq(store.error().message(), "db/1/state.db-wal is missing or empty");
      expect_ok(world.disk.rename(yield, "taken", "db/1/state.db-wal"));
      expect_eq(count_rows(yield, **SqliteStore::open(world, "db")), 2);
    }));
  }
  EXPECT_GT(refusals, 0);
}

}  // namespace
}  // namespace plumbline::storage
