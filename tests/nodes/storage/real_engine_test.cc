// R-raft-16: the same engine in a real process, with files of the machine and threads.
#include "tests/nodes/storage/workload.h"
#include "tests/real/support.h"

namespace plumbline::storage {
namespace {

class RealEngine : public real::RealTest {
 protected:
  std::unique_ptr<Engine> open(Yield& yield, const EngineOptions& options = kSmall) {
    auto engine = Engine::open(yield, world_->world(), "kv", options);
    EXPECT_TRUE(engine.ok()) << engine.error().message();
    return engine ? std::move(*engine) : nullptr;
  }

  std::unique_ptr<real::AsioWorld> world_ = node_with_disk();
};

TEST_F(RealEngine, KeepsWhatWasFlushedAndLoadsImages) {
  in_fiber(*world_, [&](Yield& yield) {
    auto engine = open(yield);
    for (std::uint64_t number = 1; number <= 2'000; ++number) {
      ASSERT_TRUE(workload::commit(*engine, number).ok());
    }
    EXPECT_EQ(workload::read_all(*engine), workload::content_after(2'000));
    ASSERT_TRUE(engine->flush(yield).ok());
    const auto image = engine->checkpoint(yield);
    ASSERT_TRUE(image.ok()) << image.error().message();
    ASSERT_TRUE(workload::commit(*engine, 2'001).ok());
    engine.reset();

    engine = open(yield);
    EXPECT_EQ(workload::read_all(*engine), workload::content_after(2'000));
  });
}

// Some file systems cannot read without waiting.
TEST_F(RealEngine, ACachedGetReadsATableFromThePageCache) {
  in_fiber(*world_, [&](Yield& yield) {
    const auto engine = open(yield);
    engine->put("a", "1");
    ASSERT_TRUE(engine->commit(yield).ok());
    ASSERT_TRUE(engine->flush(yield).ok());
    const auto file = world_->world().disk.open(yield, "probe", OpenMode::kCreate);
    ASSERT_TRUE(file.ok() && (*file)->write(yield, 0, "x").ok());
    char byte = 0;
    const bool has_cache = (*file)->read_cached(0, {&byte, 1});
    EXPECT_EQ(engine->snapshot(ReadFrom::kMemory)->get("a"), std::nullopt);
    EXPECT_EQ(engine->snapshot(ReadFrom::kDisk)->get_cached("a"),
              has_cache ? std::optional<Bytes>("1") : std::nullopt);
  });
}

// Reads on a worker, with commits, flushes and compactions at the same time.
TEST_F(RealEngine, SnapshotsAreReadBesideCommits) {
  in_fiber(*world_, [&](Yield& yield) {
    const auto engine = open(yield);
    std::uint64_t number = 0;
    for (int round = 0; round < 50; ++round) {
      for (int i = 0; i < 20; ++i) ASSERT_TRUE(workload::commit(*engine, ++number).ok());
      const std::shared_ptr<Snapshot> snapshot = engine->snapshot(ReadFrom::kDisk);
      bool done = false;
      world_->world().tasks.spawn("reader", [&, snapshot, number](Yield& own) {
        Content content;
        world_->world().workers.run(own, [&] { content = workload::read_all(*snapshot); });
        EXPECT_TRUE(snapshot->status().ok()) << snapshot->status().error().message();
        EXPECT_EQ(content, workload::content_after(number));
        done = true;
      });
      while (!done) {
        ASSERT_TRUE(workload::commit(*engine, ++number).ok());
        world_->world().tasks.sleep_until(yield, world_->world().clock.now() + microseconds(100));
      }
    }
  });
}

TEST_F(RealEngine, EndsWithItsNodeInTheMiddleOfWork) {
  std::unique_ptr<Engine> engine;
  in_fiber(*world_, [&](Yield& yield) {
    engine = open(yield);
    for (std::uint64_t number = 1; number <= 500; ++number) {
      ASSERT_TRUE(workload::commit(*engine, number).ok());
    }
  });
  world_->world().tasks.spawn("flush", [&](Yield& yield) {
    for (std::uint64_t number = 501;; ++number) {
      static_cast<void>(workload::commit(*engine, number));
      static_cast<void>(engine->flush(yield));
    }
  });
  EXPECT_FALSE(loop_.run_until([] { return false; }, milliseconds(50)));
  world_->stop();
  engine.reset();
  world_ = node_with_disk();
  in_fiber(*world_, [&](Yield& yield) {
    const auto again = open(yield);
    const Content content = workload::read_all(*again);
    EXPECT_EQ(content, workload::content_after(workload::number_of(content)));
  });
}

}  // namespace
}  // namespace plumbline::storage
