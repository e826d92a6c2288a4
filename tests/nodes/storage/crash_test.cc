#include <optional>

#include "tests/nodes/storage/crashes.h"
#include "tests/nodes/storage/workload.h"

namespace plumbline::storage {
namespace {

// What a run of the workload has promised, and what was found afterwards.
struct Promise {
  std::uint64_t committed = 0;  // the number of the last commit that returned
  std::uint64_t flushed = 0;    // of the last one that was flushed
};

class StorageCrashes : public ::testing::TestWithParam<Crash> {
 public:
  // Writes from where the engine ends. Returns false when the node died before.
  static bool write(OneEngine& one, Promise& promise) {
    return one.run([&](Yield& yield, World& world) {
      auto engine = Engine::open(yield, world, "kv", kSmall);
      if (!engine) return;  // the node dies
      std::uint64_t number = workload::number_of(workload::read_all(**engine));
      for (int i = 0; i < 100; ++i) {
        if (!workload::commit(**engine, ++number)) return;
        promise.committed = number;
        if (i % 20 == 15) {
          if (!(*engine)->flush(yield)) return;
          promise.flushed = number;
        }
        if (i == 40 && !(*engine)->checkpoint(yield)) return;
        if (i % 5 == 0) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
      }
    });
  }

  // What the engine holds after a crash, or why it does not start. None: the node died again.
  static std::optional<Result<Content>> recover(OneEngine& one) {
    Content content;
    Status status;
    const bool ended = one.run([&](Yield& yield, World& world) {
      const auto engine = Engine::open(yield, world, "kv", kSmall);
      if (engine) content = workload::read_all(**engine);
      status = engine ? (*engine)->status() : engine.error();
    });
    if (!ended) return std::nullopt;
    if (!status) return status.error();
    return content;
  }

  // Whether the content is that after a commit which may be the last one.
  static bool keeps(const Promise& promise, const Content& content) {
    const std::uint64_t number = workload::number_of(content);
    // A commit may take effect although the node died inside of it.
    return number >= promise.flushed && number <= promise.committed + 1 &&
           content == workload::content_after(number);
  }

  // Dies inside each disk call of the workload in turn, and then during the recovery. Returns the
  // number of runs that broke a promise.
  static std::uint64_t count_broken(const Crash& crash, bool lying_sync = false) {
    std::uint64_t broken = 0;
    for (std::uint64_t call = 0;; call += kStride) {
      OneEngine one(call + 1, crash.options(kNode));
      sim::DiskFaults faults;
      faults.lying_sync = lying_sync;
      one.simulation.set_disk_faults(kNode, faults);
      Promise promise;
      one.crash_in_call(call, crash.kind);
      if (write(one, promise)) {
        EXPECT_GT(call, 250U);
        return broken;
      }
      std::optional<Result<Content>> content;
      // Each time the recovery gets further before it dies.
      for (std::uint64_t step = call % 7; !content; step += 7) {
        one.crash_in_call(step, crash.kind);
        content = recover(one);
      }
      if (*content && keeps(promise, **content)) continue;
      ++broken;
      if (lying_sync) continue;
      ADD_FAILURE() << "call " << call << ": "
                    << (*content
                            ? "ends after commit " + std::to_string(workload::number_of(**content))
                            : content->error().message())
                    << ", committed " << promise.committed << ", flushed " << promise.flushed;
    }
  }
};

TEST_P(StorageCrashes, InAnyDiskCallLoseNothing) { EXPECT_EQ(count_broken(GetParam()), 0U); }

INSTANTIATE_TEST_SUITE_P(, StorageCrashes, kCrashes, name_of_crash);

// The test of the test above.
TEST(StorageCrashesControl, ADiskThatLiesAboutSyncsLosesFlushedCommits) {
  EXPECT_GT(StorageCrashes::count_broken(kNothingSurvives, /*lying_sync=*/true), 100 / kStride);
}

}  // namespace
}  // namespace plumbline::storage
