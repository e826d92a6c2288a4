// What the files of a log can show, one case for each row of the table in nodes/log/facts.h, and
// what opening the log then does to them.

#include "nodes/log/facts.h"

#include <gtest/gtest.h>

#include "tests/nodes/log/damage.h"

namespace plumbline::log::test {
namespace {

using Files = std::map<std::string, Bytes>;

constexpr char kSecondNamed5[] = "log/0000000000000005.wal";
constexpr std::uint64_t kNewestClaim =
    kClaimsAt + kClaimBytesMin;  // after an odd number of flushes

Options one_long_segment() {
  Options options = small_options();
  options.segment_bytes = 1 << 16;
  return options;
}

struct Written3 {
  Files files;
  std::uint64_t last_batch = 0;  // its offset
};

// Three flushes. A claim has no copy of the last one if that is long.
Written3 three_flushes(const Records& last) {
  MemoryDisk disk;
  Records replayed;
  Written written;
  const auto log = must_open(disk, replayed, one_long_segment());
  const std::vector<Records> first = {{hard_state(1, 2, 0), entry(1, 30)}, {entry(2, 600)}};
  EXPECT_TRUE(write_batches(*log, first, written));
  const Bytes before = disk.bytes(kFirst);
  EXPECT_TRUE(write_batches(*log, {last}, written));
  const Bytes after = disk.bytes(kFirst);
  const auto changed =
      std::mismatch(before.begin() + kDataAt, before.end(), after.begin() + kDataAt);
  return {files_of(disk), static_cast<std::uint64_t>(changed.first - before.begin())};
}

void clear(Bytes& file, std::uint64_t from, std::uint64_t bytes) {
  std::fill_n(file.begin() + static_cast<std::ptrdiff_t>(from), bytes, '\0');
}

Files many_segments() {
  MemoryDisk disk;
  Records replayed;
  Written written;
  Records batch;
  for (std::uint64_t i = 1; i <= 12; ++i) batch.push_back(entry(i, 300));
  EXPECT_TRUE(write_batches(*must_open(disk, replayed), {batch}, written));
  return files_of(disk);
}

// A log for which this fact is the first that holds.
Files showing(Fact fact) {
  const Records long_entries = {entry(3, 5000), entry(4, 40)};
  Written3 log = three_flushes(long_entries);
  Bytes& file = log.files[kFirst];
  const std::uint64_t rest = file.size() - log.last_batch;
  switch (fact) {
    case Fact::kWhole: break;
    case Fact::kNoSegment: return {};
    case Fact::kNoHeader:
      for (const std::uint64_t at : kHeaderAt) clear(file, at, kHeaderBytes);
      break;
    case Fact::kBeginMissing: {
      SegmentHeader header{.identity = one_long_segment().identity,
                           .record_bytes_max = 4096,
                           .first = RecordNumber(5)};
      header.segment_bytes = file.size();
      for (const std::uint64_t at : kHeaderAt)
        file.replace(at, kHeaderBytes, encode_header(header));
      return {{kSecondNamed5, file}};
    }
    case Fact::kRepeated: {
      Files files = many_segments();
      files[kFirst] = three_flushes(Records(60, hard_state(7, 1, 1))).files[kFirst];
      return files;
    }
    case Fact::kSegmentMissing: {
      Files files = many_segments();
      files.erase(std::next(files.begin()));
      return files;
    }
    case Fact::kNoClaim: clear(file, kClaimsAt, 2 * kClaimBytesMin); break;
    case Fact::kUnclaimedLoss:
      clear(file, kNewestClaim, kClaimBytesMin);
      clear(file, log.last_batch, rest);
      break;
    case Fact::kGroupDamaged: file[kDataAt + kSectorBytes / 4] ^= 1; break;
    case Fact::kEndLost: {
      Written3 votes = three_flushes(Records(60, hard_state(7, 1, 1)));
      clear(votes.files[kFirst], votes.last_batch, rest);
      return votes.files;
    }
    case Fact::kTorn:
      clear(file, kProofAt, kProofBytes);
      file[log.last_batch + kFrameHeaderBytes] ^= 1;
      break;
    case Fact::kTornClaim:
      clear(file, kProofAt, kProofBytes);
      clear(file, log.last_batch, rest);
      break;
    case Fact::kOneCopy: clear(file, kHeaderAt[0], kHeaderBytes); break;
    case Fact::kUnproven: clear(file, kProofAt, kProofBytes); break;
  }
  return log.files;
}

void expect_done(Decision decision, const Files& before, const Files& after) {
  switch (decision) {
    case Decision::kRefuse:
    case Decision::kAwaitDoubts:
    case Decision::kContinue: EXPECT_EQ(after, before); return;
    case Decision::kBegin:
      EXPECT_EQ(after.size(), 1U);
      EXPECT_TRUE(after.contains(kFirst));
      return;
    case Decision::kRestart:
      EXPECT_EQ(after.size(), 1U);
      EXPECT_NE(after.begin()->first.find("r.wal"), std::string::npos);
      return;
    case Decision::kRewriteLast:
      EXPECT_EQ(after.size(), before.size());
      EXPECT_NE(after, before);
      return;
  }
}

TEST(LogFacts, EachLeadsToItsDecision) {
  for (const Rule& rule : kRules) {
    SCOPED_TRACE(rule.meaning);
    const Files files = showing(rule.fact);
    MemoryDisk disk;
    put_files(disk, files);
    Records replayed;
    const Result<Found> found = recover_log(disk, replayed, one_long_segment());
    ASSERT_EQ(found.ok(), rule.decision != Decision::kRefuse);
    if (found) {
      EXPECT_EQ(found->facts.rule().fact, rule.fact) << found->facts.rule().meaning;
    } else {
      EXPECT_EQ(found.error().code, Errc::kCorrupt);
      EXPECT_NE(found.error().detail.find(rule.meaning), std::string::npos) << found.error().detail;
    }
    trace::NullSink sink;
    EXPECT_EQ(open_log(disk, sink, replayed, one_long_segment()).ok(), found.ok());
    expect_done(rule.decision, files, files_of(disk));
    if (rule.decision == Decision::kRewriteLast || rule.decision == Decision::kRestart) {
      EXPECT_EQ(recover_log(disk, replayed, one_long_segment())->facts.rule().fact, Fact::kWhole);
    }
  }
}

}  // namespace
}  // namespace plumbline::log::test
