// What version 3 of the format has of its own. CMakeLists.txt names the tests that both versions
// share.
#include <gtest/gtest.h>

#include "tests/checker/support/cases.h"
#include "tests/nodes/log/damage.h"

namespace plumbline::log::test {
namespace {

Options version(int number) {
  Options options = small_options();
  options.segment_bytes = kDataAt + 22 * kSectorBytes;
  options.many_groups = number == 3;
  return options;
}

// Group 2 has no row in the last claims, and long batches have no copy.
std::vector<Records> batches_of_a_quiet_group() {
  Record vote = hard_state(4, 3, 1, 2);
  vote.replica = ReplicaId(8);
  return {{hard_state(1, 2, 0), entry(1, 30), entry(1, 10, 2)},
          {vote, entry(2, 4000, 2)},
          {entry(2, 10)},
          {entry(3, 10)},
          {hard_state(5, 2, 2), entry(4, 4000)}};
}

// Of a flipped bit at each `step` bytes.
std::map<Fate, int> fates_of_flips(const Victim& victim, std::map<std::string, Bytes> files,
                                   std::uint64_t step) {
  std::map<Fate, int> fates;
  for (auto& [path, bytes] : files) {
    for (std::uint64_t at = 0; at < bytes.size(); at += step) {
      const char right = std::exchange(bytes[at], static_cast<char>(bytes[at] ^ (1 << at % 8)));
      std::size_t left = victim.before_last();
      const Fate fate = fate_of(victim, files, &left);
      EXPECT_TRUE(fate < Fate::kLoud && left >= victim.before_last()) << path << " at " << at;
      if (++fates[fate] % 1000 == 1 && fate == Fate::kDoubt) mend(victim, files);
      bytes[at] = right;
    }
  }
  return fates;
}

TEST(ManyGroupsLog, FlippedBitIsHarmlessOrDoubt) {
  const Victim victim(version(3), batches_of_a_quiet_group());
  ASSERT_EQ(victim.killed().size(), 1U);
  std::map<Fate, int> fates = fates_of_flips(victim, victim.killed(), checker::kFewCases ? 7 : 1);
  EXPECT_EQ(fates[Fate::kShorter], 0);
  EXPECT_GT(fates[Fate::kDoubt], 1000);
  EXPECT_GT(fates_of_flips(victim, victim.unproven(), 7)[Fate::kShorter], 500);
}

TEST(ManyGroupsLog, FlippedBitInEitherOfTwoSegmentsIsHarmlessOrDoubt) {
  std::vector<Records> batches = batches_of_a_quiet_group();
  batches.push_back({entry(5, 2000), base(2)});
  const Victim victim(version(3), batches);
  ASSERT_EQ(victim.killed().size(), 2U);
  std::map<Fate, int> fates = fates_of_flips(victim, victim.unproven(), 7);
  EXPECT_EQ(fates[Fate::kShorter], 0);
  EXPECT_GT(fates[Fate::kDoubt], 1000);
}

TEST(ManyGroupsLog, BatchThatIsLostWithItsClaimIsRefused) {
  const Victim victim(version(3), batches_of_a_quiet_group());
  std::map<std::string, Bytes> files = victim.killed();
  files[kFirst][kClaimsAt + 2 * kSectorBytes] ^= 1;
  MemoryDisk repaired;
  put_files(repaired, files);
  files[kFirst][kDataAt + 2 * kSectorBytes] ^= 1;
  EXPECT_EQ(fate_of(victim, files), Fate::kLoud);
  // A start between the two damages restores the second place.
  Records replayed;
  must_open(repaired, replayed, version(3));
  files = files_of(repaired);
  files[kFirst][kDataAt + 2 * kSectorBytes] ^= 1;
  EXPECT_EQ(fate_of(victim, files), Fate::kDoubt);
}

TEST(ManyGroupsLog, FlushChangesThreeSectorsAmongAThousandGroups) {
  MemoryDisk disk;
  Records replayed;
  const std::unique_ptr<Log> log = must_open(disk, replayed, version(3));
  Records all;
  for (std::uint32_t group = 1; group <= 1000; ++group) all.push_back(hard_state(2, 1, 0, group));
  Written written;
  ASSERT_TRUE(write_batches(*log, {all}, written));
  const Bytes before = disk.bytes(disk.paths().back());
  ASSERT_TRUE(write_batches(*log, {{entry(1, 100, 500)}}, written));
  const Bytes after = disk.bytes(disk.paths().back());
  int changed = 0;
  for (std::size_t at = 0; at < after.size(); at += kSectorBytes) {
    changed += after.compare(at, kSectorBytes, before, at, kSectorBytes) == 0 ? 0 : 1;
  }
  EXPECT_EQ(changed, 3);
  must_open(disk, replayed, version(3));
  EXPECT_EQ(replayed, outcome(written.appended));
}

TEST(ManyGroupsLog, ContinuesVersion2WithACrashInEachCall) {
  for (std::uint64_t call = 1;; ++call) {
    MemoryDisk disk;
    Records replayed;
    Written written;
    ASSERT_TRUE(write_batches(*must_open(disk, replayed, version(2)), varied_batches(), written));
    const std::unique_ptr<Log> log = must_open(disk, replayed, version(3));
    disk.reset_calls();
    disk.fail_call(call, Errc::kCrashed, true);
    const bool done = write_batches(*log, {{entry(23, 10)}}, written).ok();
    disk.heal();
    disk.lose_power({Loss::Mode::kMixed, call});
    must_open(disk, replayed, version(3));
    ASSERT_TRUE(kept(replayed, written.appended, written.acknowledged)) << call;
    if (!done) continue;
    EXPECT_NE(recover_log(disk, replayed, version(2)).error().detail.find("version 3"),
              Bytes::npos);
    break;
  }
}

}  // namespace
}  // namespace plumbline::log::test
