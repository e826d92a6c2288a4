// The log notices that its newest segment is gone, and can begin a segment on a full disk.

#include <gtest/gtest.h>

#include "nodes/log/spare.h"
#include "tests/nodes/log/damage.h"

namespace plumbline::log::test {
namespace {

Written write_segments(MemoryDisk& disk, std::uint64_t count) {
  Records replayed;
  Written written;
  const auto log = must_open(disk, replayed);
  for (std::uint64_t i = 1; i <= count; ++i) {
    EXPECT_TRUE(write_batches(*log, {{entry(i, kFillsSegment)}}, written));
  }
  disk.lose_power({Loss::Mode::kNothingSurvives});
  return written;
}

void expect_newest_is_needed(MemoryDisk& disk, const Written& written) {
  const std::string path = disk.paths().back();
  const Bytes bytes = disk.bytes(path);
  trace::NullSink sink;
  Records replayed;
  for (const bool is_emptied : {true, false}) {
    if (is_emptied) {
      disk.set_bytes(path, "");
    } else {
      disk.drop(path);
    }
    disk.reset_calls();
    const auto opened = open_log(disk, sink, replayed);
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().code, Errc::kCorrupt);
    EXPECT_TRUE(opened.error().message().starts_with(path + ", the newest segment"));
    EXPECT_EQ(disk.writes(), 0U);
  }
  disk.set_bytes(path, bytes);
  must_open(disk, replayed);
  EXPECT_EQ(replayed, outcome(written.appended));
}

TEST(NewestSegment, ItsAbsenceIsReportedAndChangesNothing) {
  for (const std::uint64_t count : {1, 2, 5}) {
    MemoryDisk disk;
    expect_newest_is_needed(disk, write_segments(disk, count));
  }
}

TEST(NewestSegment, ALogWithoutTheRecordGetsItWhenItIsOpened) {
  MemoryDisk disk;
  const Written written = write_segments(disk, 3);
  MemoryDisk only_segments;
  put_files(only_segments, files_of(disk));
  Records replayed;
  must_open(only_segments, replayed);
  expect_newest_is_needed(only_segments, written);
}

TEST(SpareFile, BecomesASegmentOnlyAfterItWasOffered) {
  MemoryDisk disk;
  Written written = write_segments(disk, 1);
  Records replayed;
  const auto log = must_open(disk, replayed);
  ASSERT_TRUE(keep_spare(now(), disk, kDirectory, 2 * small_options().segment_bytes));
  disk.fail_allocations = true;
  EXPECT_FALSE(write_batches(*log, {{entry(2, kFillsSegment)}}, written));
  ASSERT_TRUE(offer_spare(now(), disk, kDirectory));
  EXPECT_TRUE(log->flush(now()));
  disk.lose_power({Loss::Mode::kNothingSurvives});
  ASSERT_TRUE(recover_log(disk, replayed));
  EXPECT_EQ(replayed, outcome(written.appended));
}

}  // namespace
}  // namespace plumbline::log::test
