// An engine whose disk lacks space at random moments. No call may hang, and nothing may be lost.
#include <algorithm>
#include <atomic>

#include "tests/nodes/storage/workload.h"
#include "tests/real/support.h"

namespace plumbline::storage {
namespace {

// Has no space for some new files. So a job can also fail at its last file, the manifest.
class ScarceDisk final : public Disk {
 public:
  ScarceDisk(Disk& disk, std::uint64_t seed) : disk_(disk), seed_(seed) {}

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override {
    if (mode == OpenMode::kCreate && combine(seed_, ++files_) % 100 < refused_percent)
      return Errc::kNoSpace;
    return disk_.open(yield, path, mode);
  }
  Status remove(Yield& yield, std::string_view path) override { return disk_.remove(yield, path); }
  Status rename(Yield& yield, std::string_view from, std::string_view to) override {
    return disk_.rename(yield, from, to);
  }
  Status link(Yield& yield, std::string_view from, std::string_view to) override {
    return disk_.link(yield, from, to);
  }
  Status make_directory(Yield& yield, std::string_view path) override {
    return disk_.make_directory(yield, path);
  }
  Status sync_directory(Yield& yield, std::string_view path) override {
    return disk_.sync_directory(yield, path);
  }
  Result<std::vector<std::string>> list(Yield& yield, std::string_view path) override {
    return disk_.list(yield, path);
  }
  std::uint64_t free_bytes(Yield& yield) override { return disk_.free_bytes(yield); }

  std::atomic<std::uint64_t> refused_percent = 0;

 private:
  Disk& disk_;
  std::uint64_t seed_;
  std::atomic<std::uint64_t> files_ = 0;
};

// A failed job is repeated after a short pause, which keeps the test with threads short.
class EagerWorkers final : public Workers {
 public:
  explicit EagerWorkers(Workers& workers) : workers_(workers) {}
  void run(Yield& yield, UniqueFunction<void()> call) override {
    workers_.run(yield, std::move(call));
  }
  void post(const void* owner, UniqueFunction<void()> job) override {
    workers_.post(owner, std::move(job));
  }
  std::size_t withdraw(const void* owner) override { return workers_.withdraw(owner); }
  void back_off(Duration time) override {
    if (time > Duration()) ++pauses;
    workers_.back_off(microseconds(100));
  }

  std::atomic<int> pauses = 0;

 private:
  Workers& workers_;
};

// Jobs may use it after the engine has ended. So it must live longer than the node `own`.
struct ScarceNode {
  ScarceNode(World& own, std::uint64_t seed)
      : disk(own.disk, seed),
        workers(own.workers),
        world{own.self, own.incarnation, own.clock, own.tasks, own.transport, own.streams,
              disk,     own.random,      workers,   own.trace} {}

  ScarceDisk disk;
  EagerWorkers workers;
  World world;
};

template <class T>
void expect_ok_or_no_space(const Result<T>& result) {
  if (!result && result.error().code != Errc::kNoSpace) expect_ok(result);
}

void idle(Yield& yield, World& world, std::uint64_t bits) {
  const Duration time = microseconds(static_cast<std::int64_t>(bits % 2'000));
  world.tasks.sleep_until(yield, world.clock.now() + time);
}

// The calls that may run beside commits.
void maintain(Yield& yield, World& world, Engine& engine, std::uint64_t bits) {
  idle(yield, world, bits / 2);
  if (bits % 2 == 0) {
    expect_ok_or_no_space(engine.checkpoint(yield));
  } else {
    expect_ok_or_no_space(engine.rewrite_tables(yield, ""));
  }
}

std::size_t count_tables(Yield& yield, Disk& disk, const std::string& root) {
  const auto folders = disk.list(yield, root);
  if (!expect_ok(folders)) return 0;
  const auto names = disk.list(yield, root + "/" + folders->front());
  if (!expect_ok(names)) return 0;
  return static_cast<std::size_t>(
      std::count_if(names->begin(), names->end(),
                    [](const std::string& name) { return name.ends_with(".sst"); }));
}

constexpr std::uint64_t kScarceCommits = 400;
constexpr std::uint64_t kLaterFlushes = 30;

void commit_on_a_scarce_disk(Yield& yield, ScarceNode& node, const std::string& root,
                             std::uint64_t seed) {
  World& world = node.world;
  const auto engine = Engine::open(yield, world, root, kSmall);
  if (!expect_ok(engine)) return;

  int maintainers = 0;
  for (std::uint64_t number = 1; number <= kScarceCommits; ++number) {
    const std::uint64_t bits = combine(seed, number);
    if (number % 20 == 0) node.disk.refused_percent = bits % 3 * 15;
    // A call that does not suspend meets jobs that have not begun.
    Yield& maybe = bits % 5 < 3 ? Yield::never() : yield;
    expect_ok_or_no_space(workload::commit(**engine, number, maybe));
    if (bits % 11 == 0) expect_ok_or_no_space((*engine)->flush(maybe));
    if (bits % 7 == 0) idle(yield, world, bits / 7);
    if (bits % 53 != 0) continue;
    ++maintainers;
    world.tasks.spawn("maintain", [&, bits](Yield& beside) {
      maintain(beside, world, **engine, bits / 53);
      --maintainers;
    });
  }
  // Not each seed has let a job of RocksDB fail yet.
  node.disk.refused_percent = 15;
  for (int flushes = 0; flushes < 100 && node.workers.pauses == 0; ++flushes) {
    (*engine)->erase("absent");
    expect_ok_or_no_space((*engine)->commit(yield));
    expect_ok_or_no_space((*engine)->flush(yield));
  }
  node.disk.refused_percent = 0;
  while (maintainers > 0) idle(yield, world, 1'000);
  // A job that failed just before may stop the engine once more.
  Status stored = Errc::kNoSpace;
  for (int attempt = 0; attempt < 2 && !stored; ++attempt) {
    stored = (*engine)->commit(yield);
    if (stored) stored = (*engine)->flush(yield);
  }
  expect_ok(stored);
  expect_eq(node.workers.pauses > 0, true);

  // RocksDB deletes files again: otherwise each of these flushes would leave a table.
  for (std::uint64_t later = 1; later <= kLaterFlushes; ++later) {
    expect_ok(workload::commit(**engine, kScarceCommits + later, yield));
    expect_ok((*engine)->flush(yield));
  }
  expect_ok((*engine)->rewrite_tables(yield, ""));
  expect_eq(count_tables(yield, world.disk, root) < kLaterFlushes, true);
  expect_eq(workload::read_all(**engine), workload::content_after(kScarceCommits + kLaterFlushes));
}

TEST(FullDisk, TheEngineGoesOnWhenThereIsSpaceAgain) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::optional<ScarceNode> node;
    OneEngine one(seed);
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      commit_on_a_scarce_disk(yield, node.emplace(world, seed), "kv", seed);
    }));
    EXPECT_TRUE(one.run([](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      expect_eq(workload::read_all(**engine),
                workload::content_after(kScarceCommits + kLaterFlushes));
    }));
  }
}

TEST(FullDisk, LargeCommitsStayWholeAndEnd) {
  const auto content_of = [](char letter) {
    Content content;
    for (int i = 0; i < 100; ++i) content[std::to_string(i)] = Bytes(100, letter);
    return content;
  };
  EngineOptions options = kSmall;
  options.large_commit_bytes = 1 << 10;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::optional<ScarceNode> node;
    OneEngine one(seed);
    EXPECT_TRUE(one.run([&](Yield& yield, World& own) {
      const auto engine =
          std::move(*Engine::open(yield, node.emplace(own, seed).world, "kv", options));
      for (const char letter : {'a', 'b', 'c', 'd'}) {
        const Content before = workload::read_all(*engine);
        node->disk.refused_percent = 10;
        expect_ok(engine->attempt(yield, [&] {
          for (const auto& [key, value] : content_of(letter)) engine->put(key, value);
        }));
        expect_eq(workload::read_all(*engine->snapshot(ReadFrom::kDisk)), before);
        expect_ok_or_no_space(engine->commit(yield));
        node->disk.refused_percent = 0;
        // A job that failed just before may stop the engine once more.
        if (engine->commit(yield) && engine->flush(yield)) continue;
        expect_ok(engine->commit(yield));
        expect_ok(engine->flush(yield));
      }
    }));
    one.simulation.power_loss(kNode);
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", options);
      if (expect_ok(engine)) expect_eq(workload::read_all(**engine), content_of('d'));
    }));
  }
}

TEST(FullDisk, ASuccessfulFlushIsDurable) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::optional<ScarceNode> node;
    OneEngine one(seed);
    std::uint64_t flushed = 0;
    one.run([&](Yield& yield, World& own) {
      const auto engine = Engine::open(yield, node.emplace(own, seed).world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      node->disk.refused_percent = 20;
      for (std::uint64_t number = 1; flushed < 20 + seed % 20; ++number) {
        const Status committed = workload::commit(**engine, number, yield);
        idle(yield, own, combine(seed, number));
        if (committed && (*engine)->flush(Yield::never())) flushed = number;
      }
      {
        const sim::OutsideScope outside;
        one.simulation.crash_in_disk_call(kNode, sim::CrashKind::kPower, 0);
      }
      static_cast<void>(own.disk.list(yield, "kv"));
    });
    EXPECT_FALSE(one.simulation.is_up(kNode));
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (expect_ok(engine)) expect_eq(workload::number_of(workload::read_all(**engine)), flushed);
    }));
  }
}

void add_tables_without_space_for_a_compaction(std::uint64_t seed, bool rewrites) {
  sim::Options options;
  options.disk.capacity_bytes = 1 << 20;
  OneEngine one(seed, options);
  EXPECT_TRUE(one.run([rewrites](Yield& yield, World& world) {
    EngineOptions with_one_level = kSmall;
    with_one_level.table_bytes = 1 << 20;
    const auto engine = Engine::open(yield, world, "kv", with_one_level);
    if (!expect_ok(engine)) return;
    const auto store = [&](const Bytes& value) {
      (*engine)->put("a", value);
      (*engine)->put("z", "");
      const Status committed = (*engine)->commit(yield);
      if (rewrites && !value.empty()) static_cast<void>((*engine)->rewrite_tables(yield, ""));
      return committed ? (*engine)->flush(yield) : committed;
    };
    expect_ok(store(""));  // otherwise the next table would go straight to the last level
    // One table, which cannot be compressed. The disk has no space for a second copy.
    Bytes large;
    while (large.size() < 300'000) large += std::to_string(combine(1, large.size()));
    (*engine)->put("m", large);
    expect_ok(store(""));
    auto ballast = world.disk.open(yield, "ballast", OpenMode::kCreate);
    if (!expect_ok(ballast)) return;
    expect_ok((*ballast)->write(yield, 0, Bytes(550'000, 'b')));

    int flushes = 0;
    Status stored;
    while (flushes < 100 && (stored = store(std::to_string(flushes)))) ++flushes;
    expect_eq(flushes > 20, true);
    expect_eq(!stored && stored.error().code == Errc::kNoSpace, true);

    expect_ok((*ballast)->truncate(yield, 0));
    expect_ok(store("last"));
    expect_eq((*engine)->get("m") == large, true);
  }));
}

TEST(FullDisk, NoCallWaitsForACompactionThatLacksSpace) {
  add_tables_without_space_for_a_compaction(1, /*rewrites=*/false);
}

TEST(FullDisk, CompactionsGoOnAfterARewriteHasLackedSpace) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed)
    add_tables_without_space_for_a_compaction(seed, /*rewrites=*/true);
}

using FullDiskWithThreads = real::RealTest;

TEST_F(FullDiskWithThreads, TheEngineGoesOnWhenThereIsSpaceAgain) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    std::optional<ScarceNode> node;
    const auto own = node_with_disk();
    in_fiber(*own, [&](Yield& yield) {
      commit_on_a_scarce_disk(yield, node.emplace(own->world(), seed), "kv" + std::to_string(seed),
                              seed);
    });
  }
}

// Only outside the simulator does RocksDB write its file of options.
TEST_F(FullDiskWithThreads, TheEngineOpensWithoutSpace) {
  for (const bool is_full : {false, true}) {
    std::optional<ScarceNode> node;
    const auto own = node_with_disk();
    in_fiber(*own, [&](Yield& yield) {
      node.emplace(own->world(), 1).disk.refused_percent = is_full ? 100 : 0;
      const auto engine = Engine::open(yield, node->world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      if (!is_full) {
        expect_ok(workload::commit(**engine, 1, yield));
        expect_ok((*engine)->flush(yield));
      }
      expect_eq(workload::read_all(**engine), workload::content_after(1));
    });
  }
}

// The disk fills at each point of a compaction, also within its manifest.
TEST(FullDisk, TheEngineOpensAfterACompactionHasLackedSpace) {
  int failures = 0;
  for (std::uint64_t free = 0; free < 24 << 10; free += 4 << 10) {
    SCOPED_TRACE(std::to_string(free) + " bytes are free");
    sim::Options options;
    options.disk.capacity_bytes = 64 << 10;
    OneEngine one(1, options);
    EXPECT_TRUE(one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      const auto ballast = world.disk.open(yield, "ballast", OpenMode::kCreate);
      if (!expect_ok(engine) || !expect_ok(ballast)) return;
      for (std::uint64_t number = 1; number <= 2; ++number) {
        expect_ok(workload::commit(**engine, number, yield));
        expect_ok((*engine)->flush(yield));
      }
      idle(yield, world, 1'999);
      std::uint64_t size = 0;
      for (std::uint64_t step = 32 << 10; step > 0; step /= 2) {
        if ((*ballast)->write(yield, size, Bytes(step, 'b'))) size += step;
      }
      expect_ok((*ballast)->truncate(yield, size - free));
      if (!(*engine)->rewrite_tables(yield, "")) ++failures;
      world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
    }));
    EXPECT_TRUE(one.run([](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (expect_ok(engine)) expect_eq(workload::read_all(**engine), workload::content_after(2));
    }));
  }
  EXPECT_GT(failures, 0);
  EXPECT_LT(failures, 6);
}

// The compaction may fail at a table, at its manifest, or at the file that names the manifest.
TEST(FullDisk, AnImageLoadsAfterACompactionHasLackedSpace) {
  int failures = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::optional<ScarceNode> node;
    OneEngine one(seed);
    EXPECT_TRUE(one.run([&](Yield& yield, World& own) {
      const auto engine = Engine::open(yield, node.emplace(own, seed).world, "kv", kSmall);
      if (!expect_ok(engine)) return;
      for (std::uint64_t number = 1; number <= 2; ++number) {
        expect_ok(workload::commit(**engine, number, yield));
        expect_ok((*engine)->flush(yield));
      }
      node->disk.refused_percent = 30;
      if (!(*engine)->rewrite_tables(yield, "")) ++failures;
      node->disk.refused_percent = 0;
      const auto image = (*engine)->checkpoint(yield);
      if (!expect_ok(image)) return;
      const auto loaded = Engine::load(yield, own, "other", **image, kSmall);
      if (expect_ok(loaded)) expect_eq(workload::read_all(**loaded), workload::content_after(2));
    }));
  }
  EXPECT_GT(failures, 10);
}

TEST(FullDisk, RocksDbPausesOnlyAfterAJobHasFailed) {
  std::optional<ScarceNode> node;
  OneEngine one;
  EXPECT_TRUE(one.run([&](Yield& yield, World& own) {
    const auto engine = Engine::open(yield, node.emplace(own, 1).world, "kv", kSmall);
    if (!expect_ok(engine)) return;
    for (std::uint64_t number = 1; number <= 500; ++number)
      expect_ok(workload::commit(**engine, number));
    expect_ok((*engine)->flush(yield));
    expect_eq(node->workers.pauses.load(), 0);

    (*engine)->put("a", "1");
    expect_ok((*engine)->commit(yield));
    node->disk.refused_percent = 100;
    expect_eq((*engine)->flush(yield).ok(), false);
    expect_eq(node->workers.pauses > 0, true);
  }));
}

}  // namespace
}  // namespace plumbline::storage
