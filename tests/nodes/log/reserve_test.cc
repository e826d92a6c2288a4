#include <gtest/gtest.h>

#include "tests/nodes/log/helpers.h"

// R-raft-22: a log that has filled its disk is made shorter with room that it kept for that.

namespace plumbline::log::test {
namespace {

constexpr char kReserve[] = "log/reserve";

bool has_reserve(const MemoryDisk& disk) {
  const auto paths = disk.paths();
  return std::find(paths.begin(), paths.end(), kReserve) != paths.end();
}

TEST(LogReserve, MakesRoomOnADiskThatTheLogHasFilled) {
  MemoryDisk disk;
  disk.capacity = kSmallCapacity;
  CountingSink sink;
  Records replayed;
  const std::unique_ptr<Log> log = std::move(open_log(disk, sink, replayed)->log);
  Written written;
  ASSERT_TRUE(write_more_than_fits(*log, 60, written));
  EXPECT_GT(written.times_full, 10);
  EXPECT_EQ(sink.count["log.no_room_for_segment"], sink.count["log.room_made_by_compacting"]);
  EXPECT_GT(sink.count["log.reserve_released"], 10);
  EXPECT_TRUE(has_reserve(disk));
  EXPECT_EQ(disk.bytes(kReserve).size(), kSmallReserve);
  disk.lose_power({Loss::Mode::kNothingSurvives});
  must_open(disk, replayed);
  EXPECT_EQ(replayed, outcome(written.appended));
}

// The control: the same disk without a reserve stays full, whatever a base stands for.
// What is mended stands beside what it replaces until it is whole: it takes no more than it must.
TEST(LogReserve, DamageIsMendedWhereAsMuchAgainIsFree) {
  MemoryDisk disk;
  Records replayed;
  Written written;
  std::vector<Records> batches;
  for (std::uint64_t i = 1; i <= 60; ++i) batches.push_back({entry(i, 400)});
  ASSERT_TRUE(write_batches(*must_open(disk, replayed), batches, written));
  std::uint64_t used = 0;
  for (const std::string& path : disk.paths()) used += disk.bytes(path).size();
  Bytes first = disk.bytes(kFirst);
  first[kDataAt + kSectorBytes] ^= 1;
  disk.set_bytes(kFirst, first);
  disk.capacity = used + 60 * kSectorBytes + 2 * kDataAt;
  trace::NullSink sink;
  const Result<Opened> opened = open_log(disk, sink, replayed);
  ASSERT_TRUE(opened);
  ASSERT_FALSE(opened->damages.empty());
  opened->log->append(in_doubt(3, 60, 9));
  EXPECT_TRUE(opened->log->flush(now()));
}

TEST(LogReserve, WithoutOneTheDiskStaysFull) {
  MemoryDisk disk;
  disk.capacity = kSmallCapacity;
  Records replayed;
  const std::unique_ptr<Log> log = must_open(disk, replayed);
  std::uint64_t last = 0;
  do {
    log->append(entry(++last, kFillsSegment));
  } while (log->flush(now()));
  ASSERT_TRUE(log->is_full());
  log->append(base(last - 1));
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(log->flush(now()));
    EXPECT_EQ(log->compact(now()).value(), 0U);
  }
}

TEST(LogReserve, IsGoneWhenTheLogIsOpened) {
  MemoryDisk disk;
  Records replayed;
  ASSERT_TRUE(must_open(disk, replayed)->reserve(now(), kSmallReserve));
  ASSERT_TRUE(has_reserve(disk));
  const auto log = must_open(disk, replayed);
  EXPECT_FALSE(has_reserve(disk));
  ASSERT_TRUE(log->reserve(now(), kSmallReserve));
  EXPECT_TRUE(has_reserve(disk));
}

TEST(LogReserve, GrowsAndIsNoFailureWhenItCannot) {
  MemoryDisk disk;
  disk.capacity = kSmallCapacity;
  Records replayed;
  const auto log = must_open(disk, replayed);
  ASSERT_TRUE(log->reserve(now(), 1000));
  ASSERT_TRUE(log->reserve(now(), 3000));
  EXPECT_EQ(disk.bytes(kReserve).size(), 3000U);
  disk.reset_calls();
  ASSERT_TRUE(log->reserve(now(), 2000));
  EXPECT_EQ(disk.calls(), 0U);
  EXPECT_EQ(log->reserve(now(), kSmallCapacity).error().code, Errc::kNoSpace);
  EXPECT_FALSE(has_reserve(disk));
  log->append(entry(1, 10));
  EXPECT_TRUE(log->flush(now()));
}

// One segment for each time that the reserve is given up: the rest is for the snapshot.
TEST(LogReserve, IsNotEatenUpByEntries) {
  MemoryDisk disk;
  disk.capacity = kSmallCapacity;
  Records replayed;
  const auto log = must_open(disk, replayed);
  ASSERT_TRUE(log->reserve(now(), kSmallReserve));
  std::uint64_t last = 0;
  do {
    log->append(entry(++last, kFillsSegment));
  } while (log->flush(now()));
  ASSERT_TRUE(log->is_full());
  const std::uint64_t before = log->segments();
  ASSERT_TRUE(log->release(now()));
  do {
    log->append(entry(++last, kFillsSegment));
  } while (log->flush(now()));
  EXPECT_TRUE(log->is_full());
  EXPECT_EQ(log->segments(), before + 1);
  EXPECT_LT(log->counters().bytes_on_disk, kSmallCapacity);
}

// Bases go ahead of entries that wait, but for those that they have to do with.
TEST(LogReserve, ABaseIsWrittenBeforeWhatWaitsForIt) {
  MemoryDisk disk;
  Records replayed;
  Written written;
  const auto log = must_open(disk, replayed);
  const Records synced = {hard_state(1, 1, 0), entry(1, 900), entry(2, 900)};
  ASSERT_TRUE(write_batches(*log, {synced}, written));
  disk.fail_allocations = true;
  const Records waiting = {entry(3, 6000), entry(1, 20, 2), base(1), entry(2, 30)};
  ASSERT_FALSE(write_batches(*log, {waiting}, written));
  ASSERT_TRUE(log->is_full());
  disk.fail_allocations = false;
  // Room for little.
  ASSERT_TRUE(log->release(now()));
  ASSERT_FALSE(log->flush(now()));
  ASSERT_TRUE(log->is_full());
  MemoryDisk image(disk);
  image.lose_power({Loss::Mode::kNothingSurvives});
  ASSERT_TRUE(recover_log(image, replayed));
  EXPECT_EQ(replayed, outcome({synced[0], synced[1], synced[2], base(1)}));
  ASSERT_TRUE(log->reserve(now(), 1000));
  ASSERT_TRUE(log->flush(now()));
  must_open(disk, replayed);
  EXPECT_EQ(replayed, outcome(written.appended));
}

// A leader's snapshot replaces what waits: that would take the room which its base is to make.
// A node's own snapshot can be ahead of its log, if its state is in memory and its disk is slow.
TEST(LogReserve, WhatALaterBaseReplacesOrCoversIsNotWrittenBeforeIt) {
  const Records synced = {hard_state(3, 1, 0), entry(1, 900), entry(2, 900)};
  const std::vector<Records> cases = {
      {entry(3, 6000), hard_state(9, 2, 0), entry(4, 6000), base(50, false)},
      {entry(3, 6000), entry(4, 6000), base(4)},
      {entry(3, 6000), entry(1, 20, 2), base(1), entry(2, 30), base(2)},
      {entry(3, 6000), entry(4, 6000), hard_state(9, 2, 0), entry(5, 30), base(3), base(4)},
      {entry(2, 6000), entry(3, 6000), entry(3, 5000), entry(4, 30), base(3), entry(5, 30),
       base(3)},
      {entry(3, 6000), entry(1, 20, 2), base(7, false), entry(8, 6000), entry(9, 30), base(8)}};
  for (const Records& waiting : cases) {
    MemoryDisk disk;
    Records replayed;
    Written written;
    const auto log = must_open(disk, replayed);
    ASSERT_TRUE(write_batches(*log, {synced}, written));
    disk.fail_allocations = true;
    ASSERT_FALSE(write_batches(*log, {waiting}, written));
    disk.fail_allocations = false;
    // Room for little.
    ASSERT_TRUE(log->release(now()));
    ASSERT_TRUE(log->flush(now()));
    must_open(disk, replayed);
    EXPECT_EQ(replayed, outcome(written.appended));
  }
}

// Whatever call fails: either the log says so from then on, or nothing was lost.
TEST(LogReserve, EachFailingCallIsToldOrOvercome) {
  int overcome = 0;
  for (const Errc code : {Errc::kIo, Errc::kNoSpace}) {
    for (std::uint64_t call = 1;; ++call) {
      SCOPED_TRACE("call " + std::to_string(call));
      MemoryDisk disk;
      Records replayed;
      const std::unique_ptr<Log> log = must_open(disk, replayed);
      disk.capacity = kSmallCapacity;
      disk.reset_calls();
      disk.fail_call(call, code, false);
      Written written;
      const Status status = write_more_than_fits(*log, 12, written);
      if (disk.calls() < call) break;
      disk.heal();
      if (status) {
        ++overcome;
        EXPECT_EQ(written.acknowledged, written.appended.size());
      } else if (!log->is_full()) {
        log->append(hard_state(99, 1, 0));
        EXPECT_EQ(log->flush(now()).error().code, status.error().code);
      }
      disk.lose_power({Loss::Mode::kMixed, call});
      ASSERT_TRUE(recover_log(disk, replayed));
      EXPECT_TRUE(kept(replayed, written.appended, written.acknowledged));
    }
  }
  EXPECT_GT(overcome, 5);
}

// Whatever change a file system that copies on write has no space for: the log waits, serves what
// it has after a crash, and goes on when there is space.
TEST(FullCopyingDisk, ABatchWaitsForSpaceAndIsWrittenAgain) {
  int times_full = 0;
  for (std::uint64_t changes = 0;; ++changes) {
    SCOPED_TRACE("full after " + std::to_string(changes) + " changes");
    MemoryDisk disk;
    Records replayed;
    const std::unique_ptr<Log> log = must_open(disk, replayed);
    disk.changes_until_full = changes;
    bool was_full = false;
    Written written;
    for (const Records& batch : varied_batches()) {
      Status status = write_batches(*log, {batch}, written);
      if (!status) {
        ASSERT_TRUE(log->is_full()) << status.error().message();
        was_full = true;
        ++times_full;
        MemoryDisk image(disk);
        image.lose_power({Loss::Mode::kMixed, changes});
        ASSERT_TRUE(recover_log(image, replayed));
        EXPECT_TRUE(kept(replayed, written.appended, written.acknowledged));
        EXPECT_FALSE(log->flush(now())) << "it is still full";
        EXPECT_EQ(log->compact(now()).value(), 0U);
        disk.changes_until_full = UINT64_MAX;
        status = log->flush(now());
        written.acknowledged = written.appended.size();
      }
      ASSERT_TRUE(status) << status.error().message();
    }
    disk.changes_until_full = UINT64_MAX;
    disk.lose_power({Loss::Mode::kNothingSurvives});
    must_open(disk, replayed);
    EXPECT_EQ(replayed, outcome(written.appended));
    if (!was_full) break;
  }
  EXPECT_GT(times_full, 20);
}

}  // namespace
}  // namespace plumbline::log::test
