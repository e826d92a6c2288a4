#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <string>

#include "tests/conformance/conformance_world.h"

namespace plumbline::conformance {

template <class W>
class WorkersConformance : public ::testing::Test {
 protected:
  // Writes and syncs a file, as a storage engine does on a worker.
  static void write_file(Disk& disk, const std::string& name) {
    auto file = disk.open(Yield::never(), name, OpenMode::kCreate);
    ASSERT_TRUE(file.ok());
    EXPECT_TRUE((*file)->write(Yield::never(), 0, "content").ok());
    EXPECT_TRUE((*file)->sync(Yield::never()).ok());
  }

  W world_;
};
TYPED_TEST_SUITE_P(WorkersConformance);

TYPED_TEST_P(WorkersConformance, ACallHasEndedWhenItsFiberGoesOn) {
  this->world_.spawn(0, [](Yield& yield, World& world) {
    bool done = false;
    world.workers.run(yield, [&] {
      TestFixture::write_file(world.disk, "waiting");
      done = true;
    });
    EXPECT_TRUE(done);
    done = false;
    world.workers.run(Yield::never(), [&] { done = true; });
    EXPECT_TRUE(done);
  });
  ASSERT_TRUE(this->world_.run());
}

TYPED_TEST_P(WorkersConformance, OtherTasksRunWhileAFiberWaitsForItsCall) {
  bool other_ran = false;
  this->world_.spawn(0, [&](Yield& yield, World& world) {
    world.tasks.spawn("other", [&](Yield&) { other_ran = true; });
    world.workers.run(yield, [&] { TestFixture::write_file(world.disk, "file"); });
    EXPECT_TRUE(other_ran);
  });
  ASSERT_TRUE(this->world_.run());
}

TYPED_TEST_P(WorkersConformance, PostedJobsRunLater) {
  std::atomic<int> ended = 0;
  this->world_.spawn(0, [&](Yield& yield, World& world) {
    for (const char* name : {"a", "b", "c"}) {
      world.workers.post(nullptr, [&world, &ended, name] {
        TestFixture::write_file(world.disk, name);
        ++ended;
      });
    }
    while (ended < 3) world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    EXPECT_EQ(world.disk.list(yield, "")->size(), 3U);
  });
  ASSERT_TRUE(this->world_.run());
}

TYPED_TEST_P(WorkersConformance, AJobRunsOrIsWithdrawn) {
  constexpr std::size_t kJobs = 100;
  std::atomic<std::size_t> ran = 0;
  this->world_.spawn(0, [&](Yield& yield, World& world) {
    const int owner = 0;
    const int other = 0;
    std::size_t withdrawn = 0;
    for (std::size_t i = 0; i < kJobs; ++i) {
      world.workers.post(&owner, [&] { ++ran; });
      EXPECT_EQ(world.workers.withdraw(&other), 0U);
      withdrawn += world.workers.withdraw(&owner);
    }
    while (ran + withdrawn < kJobs) {
      world.tasks.sleep_until(yield, world.clock.now() + milliseconds(1));
    }
    EXPECT_EQ(ran + withdrawn, kJobs);
  });
  ASSERT_TRUE(this->world_.run());
}

REGISTER_TYPED_TEST_SUITE_P(WorkersConformance, ACallHasEndedWhenItsFiberGoesOn,
                            OtherTasksRunWhileAFiberWaitsForItsCall, PostedJobsRunLater,
                            AJobRunsOrIsWithdrawn);

}  // namespace plumbline::conformance
