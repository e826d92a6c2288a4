// The testbed follows a log with scenarios::LogTail, which must see what a recovery would see.

#include <gtest/gtest.h>

#include "scenarios/stores/invariants/log_tail.h"
#include "tests/nodes/log/helpers.h"

namespace plumbline::log::test {
namespace {

Records new_entries(scenarios::LogTail& tail, Disk& disk) {
  Records records = tail.read_on(disk);
  std::erase_if(records, [](const Record& record) { return record.kind != RecordKind::kEntry; });
  return records;
}

TEST(LogTail, ReadsEachEntryOnceOverManySegments) {
  MemoryDisk disk;
  Records replayed;
  const auto log = must_open(disk, replayed);
  scenarios::LogTail tail(recover_all(now(), disk, kDirectory, small_options()).value());
  for (std::uint64_t i = 1; i < 30; i += 3) {
    Written written;
    ASSERT_TRUE(
        write_batches(*log, {{entry(i, 10), entry(i + 1, i * 150)}, {entry(i + 2, 700)}}, written));
    EXPECT_EQ(new_entries(tail, disk), written.appended);
    EXPECT_EQ(tail.read_on(disk), Records());
  }
  EXPECT_GT(disk.paths().size(), 5U);
}

TEST(LogTail, StopsAtADamagedRecord) {
  MemoryDisk disk;
  Records replayed;
  Written written;
  const auto log = must_open(disk, replayed, one_segment());
  scenarios::LogTail tail(recover_all(now(), disk, kDirectory, one_segment()).value());
  ASSERT_TRUE(write_batches(*log, {{entry(1, 20)}, {entry(2, 20)}, {entry(3, 20)}}, written));
  Bytes bytes = disk.bytes(kFirst);
  bytes.at(bytes.rfind(written.appended[1].payload.view())) = '?';
  disk.set_bytes(kFirst, bytes);
  EXPECT_EQ(new_entries(tail, disk), Records{entry(1, 20)});
}

}  // namespace
}  // namespace plumbline::log::test
