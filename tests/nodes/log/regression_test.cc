#include <gtest/gtest.h>

#include "tests/nodes/log/damage.h"

// One test for each defect that a reading of the log or the random lives of single_fault_test.cc
// have found, named by the rule that was broken.

namespace plumbline::log::test {
namespace {

// Room for batches that are too long for their claims, all in one segment.
Options roomy() {
  Options options = small_options();
  options.segment_bytes = kDataAt + 40 * kSectorBytes;
  return options;
}

void flush(Log& log, const std::vector<Records>& batches) {
  Written written;
  ASSERT_TRUE(write_batches(log, batches, written));
}

void flip_bit(MemoryDisk& disk, std::uint64_t at) {
  Bytes bytes = disk.bytes(kFirst);
  bytes[at] = static_cast<char>(bytes[at] ^ 1);
  disk.set_bytes(kFirst, bytes);
}

// Power is lost in the midst of a flush: of its two writes the claim has reached the disk and the
// batch has not.
void tear_flush(MemoryDisk& disk, std::unique_ptr<Log> log, const Records& batch) {
  Bytes left = disk.bytes(kFirst);
  disk.reset_calls();
  disk.fail_call(3, Errc::kCrashed, true);  // the sync
  Written torn;
  ASSERT_FALSE(write_batches(*log, {batch}, torn));
  disk.heal();
  left.replace(kClaimsAt, 2 * kClaimBytesMin, disk.bytes(kFirst), kClaimsAt, 2 * kClaimBytesMin);
  disk.set_bytes(kFirst, left);
}

void expect_damage(MemoryDisk& disk, const Record& last) {
  Records replayed;
  const Result<Found> found = recover_log(disk, replayed, roomy());
  ASSERT_TRUE(found) << found.error().message();
  ASSERT_EQ(found->damages.size(), 1U);
  EXPECT_EQ(found->damages[0].group, last.group);
  EXPECT_EQ(found->damages[0].until, last.index);
  EXPECT_EQ(found->damages[0].term, last.term);
}

// A base with a hole before it says where the log begins, not where it ends.
TEST(LogDamage, ABaseBehindALostEntryDoesNotHideTheLoss) {
  MemoryDisk disk;
  Records replayed;
  std::unique_ptr<Log> log = must_open(disk, replayed, roomy());
  flush(*log, {{hard_state(3, 1, 0), entry(1, 10), entry(2, 10)}, {entry(3, 10)}});
  // The claims that had a copy of the entry are written over.
  flush(*log, {{base(1)}, {base(2)}});
  log.reset();
  flip_bit(disk, kDataAt + kSectorBytes + kFrameHeaderBytes);
  expect_damage(disk, entry(3, 10));
}

// I2. A claim that was never synced names higher numbers than the next flushes will have.
TEST(LogVotes, ATornClaimOfALongFlushDoesNotHideALaterVote) {
  for (const bool power_is_lost : {false, true}) {
    MemoryDisk disk;
    Records replayed;
    std::unique_ptr<Log> log = must_open(disk, replayed, roomy());
    flush(*log, {{hard_state(1, 1, 0), entry(1, 10)}});
    ASSERT_TRUE(log->settle(now()));
    tear_flush(disk, std::move(log), {entry(2, 5000), entry(3, 10), entry(4, 10)});
    flush(*must_open(disk, replayed, roomy()), {{hard_state(7, 2, 0)}});
    if (power_is_lost) disk.lose_power({Loss::Mode::kNothingSurvives});
    must_open(disk, replayed, roomy());
    EXPECT_EQ(replayed.front(), hard_state(7, 2, 0));
  }
}

TEST(LogDamage, ATornFlushDoesNotHideALossBeforeIt) {
  MemoryDisk disk;
  Records replayed;
  std::unique_ptr<Log> log = must_open(disk, replayed, roomy());
  flush(*log, {{hard_state(1, 1, 0), entry(1, 10)}});
  disk.stray_write = disk.data_writes() + 1;
  flush(*log, {{entry(2, 10)}});
  flush(*log, {{entry(1, 10, 2)}, {entry(2, 10, 2)}});
  ASSERT_TRUE(log->settle(now()));
  expect_damage(disk, entry(2, 10));
  tear_flush(disk, std::move(log), {entry(3, 5000)});
  expect_damage(disk, entry(2, 10));
}

// I2. What is given to a new segment is written in several writes, each of which can be lost.
TEST(LogVotes, NoSingleWriteOfARepairTakesBothPlacesOfAVote) {
  for (std::uint64_t lost = 1; lost <= 8; ++lost) {
    MemoryDisk disk;
    Records replayed;
    flush(*must_open(disk, replayed), {{hard_state(1, 1, 0), entry(1, 10)}, {hard_state(2, 2, 0)}});
    disk.lose_power({Loss::Mode::kNothingSurvives});
    disk.stray_write = disk.data_writes() + lost;
    must_open(disk, replayed);
    const Result<Found> found = recover_log(disk, replayed);
    ASSERT_TRUE(found) << "write " << lost << ": " << found.error().message();
    EXPECT_EQ(replayed.front(), hard_state(2, 2, 0)) << "write " << lost;
  }
}

// A segment's checkpoint says nothing that the segments before it do not say, so it may be missing.
// The node dies when the segment has its name, before or after there is more in it.
TEST(LogRepair, ALostCheckpointIsAsHarmlessAtTheSecondStartAsAtTheFirst) {
  int harmless = 0;
  for (std::uint64_t lost = 2; lost <= 6; ++lost) {
    for (std::uint64_t call = 8; call <= 16; ++call) {
      SCOPED_TRACE("write " + std::to_string(lost) + " lost, crash at " + std::to_string(call));
      MemoryDisk disk;
      Records first;
      std::unique_ptr<Log> log = must_open(disk, first);
      flush(*log, {{hard_state(1, 1, 0), entry(1, 1800)}});
      disk.stray_write = disk.data_writes() + lost;
      disk.reset_calls();
      disk.fail_call(call, Errc::kCrashed, true);
      log->append(entry(2, 1000));
      (void)log->flush(now());
      log.reset();
      disk.heal();
      disk.lose_power({Loss::Mode::kNothingSurvives});
      trace::NullSink sink;
      const Result<Opened> opened = open_log(disk, sink, first);
      ASSERT_TRUE(opened);
      if (!opened->damages.empty()) continue;
      ++harmless;
      Records second;
      const Result<Found> found = recover_log(disk, second);
      ASSERT_TRUE(found) << found.error().message();
      EXPECT_EQ(found->next, opened->log->next());
      EXPECT_EQ(second, first);
    }
  }
  EXPECT_GT(harmless, 20);
}

TEST(LogDamage, AProofThatStraysOntoItsOwnBatchStillProvesIt) {
  MemoryDisk disk;
  Records replayed;
  std::unique_ptr<Log> log = must_open(disk, replayed, roomy());
  flush(*log, {{hard_state(1, 1, 0), entry(1, 10)}});
  disk.stray_write = disk.data_writes() + 3;  // behind the batch and its claim
  disk.stray_sectors = (kDataAt + 2 * kSectorBytes - kProofAt) / kSectorBytes;
  flush(*log, {{entry(2, 3000), entry(3, 3000)}});
  expect_damage(disk, entry(3, 3000));
}

// R-raft-18. The proof that the process before has written may still lie in a cache.
TEST(LogDamage, SettlingAfterARestartClosesTheWindowOfTheFlushBeforeIt) {
  MemoryDisk disk;
  Records replayed;
  flush(*must_open(disk, replayed, roomy()),
        {{hard_state(1, 1, 0), entry(1, 10)}, {entry(2, 5000), entry(3, 10)}});
  ASSERT_TRUE(must_open(disk, replayed, roomy())->settle(now()));
  disk.lose_power({Loss::Mode::kNothingSurvives});
  flip_bit(disk, kDataAt + kSectorBytes + kFrameHeaderBytes);
  expect_damage(disk, entry(3, 10));
}

}  // namespace
}  // namespace plumbline::log::test
