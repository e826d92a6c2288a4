// What each level forbids, how levels imply each other, and what a verdict says of the others.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "checker/check.h"
#include "checker/txn/txn.h"
#include "tests/checker/support/random_txns.h"
#include "tests/checker/txn/notation.h"

namespace plumbline::checker {
namespace {

using Names = std::vector<std::string>;

TxnLevel level(std::string_view name) {
  const auto found = txn_level_named(name);
  EXPECT_TRUE(found.ok()) << name;
  return found.ok() ? found.value() : TxnLevel::kReadUncommitted;
}

struct Example {
  Anomaly anomaly;
  std::vector<std::string> rows;
  Names allowed_by;  // The strongest levels that allow it.
};

// The smallest history of each anomaly that occurs by itself.
const std::vector<Example>& examples() {
  static const Names kNone;
  static const std::vector<Example> kExamples = {
      {Anomaly::kDuplicateElements, {"ax1", "rx11"}, kNone},
      {Anomaly::kGarbageRead, {"ax1", "rx12"}, kNone},
      {Anomaly::kG0, {"ax1 ay2", "ax2 ay1", "rx12", "ry12"}, kNone},
      {Anomaly::kIncompatibleOrder, {"ax1", "ax2", "rx12", "rx21"}, {"read-uncommitted"}},
      {Anomaly::kG1a, {"ax1 !", "rx1"}, {"read-uncommitted"}},
      {Anomaly::kG1b, {"wx1 wx2", "rx=1"}, {"read-uncommitted"}},
      {Anomaly::kG1c, {"ax1 ry1", "ay1 rx1"}, {"read-uncommitted"}},
      {Anomaly::kInternal, {"ax1 rx", "rx1"}, {"consistent-view", "strong-read-committed"}},
      {Anomaly::kGSingle,
       {"ax1", "rx1 ay1", "ry1 rx"},
       {"read-atomic", "cursor-stability", "strong-read-committed"}},
      {Anomaly::kGNonadjacent,
       {"ax1", "ay1", "rx1 ry", "rx ry1"},
       {"parallel-snapshot-isolation", "strong-read-committed"}},
      {Anomaly::kG2Item, {"rx ay1", "ry ax1"}, {"strong-snapshot-isolation"}},
      {Anomaly::kG0Process, {"c1 0-1 ax1", "c1 1-3 ax2", "c3 3-5 rx21"}, {"serializable"}},
      {Anomaly::kG1cProcess, {"c1 0-2 rx1", "c1 2-3 ax1"}, {"serializable"}},
      {Anomaly::kGSingleProcess,
       {"c1 0-1 ax1", "c1 1-2 rx", "c2 1-3 rx1"},
       {"serializable", "strong-read-committed"}},
      {Anomaly::kGNonadjacentProcess,
       {"c1 0-9 ax1", "c2 0-9 ay1", "c3 0-1 rx1", "c4 0-1 ry1", "c3 1-9 ry", "c4 1-9 rx"},
       {"serializable", "strong-read-committed"}},
      {Anomaly::kG0Realtime,
       {"c1 0-1 ax1", "c2 2-3 ax2", "c3 4-5 rx21"},
       {"strong-session-serializable"}},
      {Anomaly::kG1cRealtime, {"c1 0-1 rx1", "c2 2-3 ax1"}, {"strong-session-serializable"}},
      {Anomaly::kGSingleRealtime,
       {"c1 0-1 ax1", "c2 2-3 rx", "c3 4-5 rx1"},
       {"strong-read-committed", "strong-session-serializable"}},
      {Anomaly::kGNonadjacentRealtime,
       {"c1 0-9 ax1", "c2 0-9 ay1", "c3 0-9 rx1 ry", "c4 0-1 ry1", "c5 2-9 rx"},
       {"strong-read-committed", "strong-session-serializable"}},
      {Anomaly::kG2ItemRealtime,
       {"c1 0-9 rx ay1", "c2 0-1 ax1", "c3 2-3 ry"},
       {"strong-snapshot-isolation", "strong-session-serializable"}},
  };
  return kExamples;
}

bool within(std::string_view name, const Names& allowed_by) {
  return std::any_of(allowed_by.begin(), allowed_by.end(), [&](const std::string& strongest) {
    return implies(level(strongest), level(name));
  });
}

TEST(TxnLevels, EachLevelForbidsExactlyItsAnomalies) {
  for (const Example& example : examples()) {
    const History history = txns(example.rows);
    for (const std::string_view name : txn_level_names()) {
      const auto reports = check_transactions(history, {.level = std::string(name)});
      ASSERT_FALSE(reports.empty());
      const bool allowed = within(name, example.allowed_by);
      EXPECT_EQ(reports[0].verdict, allowed ? Verdict::kValid : Verdict::kInvalid)
          << name_of(example.anomaly) << " under " << name;
      EXPECT_EQ(reports[0].property, name);
      EXPECT_EQ(topics(reports), name_of(example.anomaly)) << name;
      Names possible = reports[0].still_possible;
      Names expected = example.allowed_by;
      std::sort(possible.begin(), possible.end());
      std::sort(expected.begin(), expected.end());
      EXPECT_EQ(possible, expected) << name_of(example.anomaly);
      for (const std::string_view other : txn_level_names()) {
        const Names& out = reports[0].ruled_out;
        const bool ruled_out = std::find(out.begin(), out.end(), other) != out.end();
        EXPECT_NE(ruled_out, within(other, example.allowed_by)) << other;
      }
    }
  }
}

// The order of versions that nothing shows directly.
TEST(TxnLevels, OpenOrdersAreDecidedByWhatTheLevelDemands) {
  struct Case {
    const char* level;
    std::vector<std::string> rows;
    const char* topic;  // Empty: valid.
    Value initial = {};
  };
  const std::vector<Case> cases = {
      // Two writes behind, and in either order of the reads.
      {"read-atomic", {"wx1", "rx=1 wx2", "rx=2 wx3 wy1", "ry=1 rx=1"}, "fractured-read"},
      {"monotonic-atomic-view", {"wx1", "rx=1 wx2", "rx=2 wx3 wy1", "ry=1 rx=1"}, "G-monotonic"},
      {"monotonic-atomic-view", {"wx1", "rx=1 wx2", "rx=2 wx3 wy1", "rx=1 ry=1"}, ""},
      // Each reader saw one writer and missed what it wrote to the other's key.
      {"read-atomic", {"wx1 wy1", "wx2 wy2", "rx=1 ry=2", "rx=2 ry=1"}, "fractured-read"},
      {"read-committed", {"wx1 wy1", "wx2 wy2", "rx=1 ry=2", "rx=2 ry=1"}, ""},
      {"read-committed", {"wx1", "rx=1 wx2", "rx=1 wx3"}, ""},
      {"read-committed", {"rx=1 wx1"}, "future-read"},
      {"read-uncommitted", {"ax1 rx12 ax2"}, "future-read"},
      // Both write one key, and each misses what the other wrote elsewhere.
      {"snapshot-isolation", {"ax1 ry ay1", "rx ay2"}, "G-single"},
      {"parallel-snapshot-isolation", {"wx1 ry=nil wz1", "wy1 rx=nil wz2"}, "G-single"},
      {"serializable", {"wx1", "wx2", "rx=1 wy1", "ry=1 rx=2 wz1", "rz=1 rx=1"}, "G-single"},
      {"strong-session-serializable",
       {"c1 0-1 wx1", "c2 0-1 wx2", "c1 2-3 rx=2", "c2 2-3 rx=1"},
       "G-single-process"},
      {"serializable", {"c1 0-1 wx1", "c2 0-1 wx2", "c1 2-3 rx=2", "c2 2-3 rx=1"}, ""},
      // A write is missed through a chain of reads, or of reads and sessions.
      {"causal", {"wx1", "rx=1 wy1", "ry=1 rx=nil"}, "G-single"},
      {"causal", {"ax1", "ax2", "rx12 ay1", "ry1 rx1"}, "G-single"},
      {"causal",
       {"c1 0-1 wx1", "c1 2-3 wx2", "c1 4-5 wy1", "c2 4-5 ry=1 rx=1"},
       "G-single-process"},
      {"causal", {"c1 0-1 wx1", "c2 0-1 wx2", "c1 2-3 rx=2", "c2 2-3 rx=1"}, "G-single-process"},
      // A lost update, a long fork, and a stale read of another client.
      {"causal", {"wx1", "rx=1 wx2", "rx=1 wx3"}, ""},
      {"causal", {"wx1", "wy1", "rx=1 ry=nil", "rx=nil ry=1"}, ""},
      {"causal", {"c1 0-1 wx1", "c2 2-3 rx=nil"}, ""},
      {"serializable", {"rx=5 wy1", "ry=1 wx6"}, "", Value(5)},
      {"serializable", {"wx6", "rx=nil"}, "garbage-read", Value(5)},
      {"serializable", {"rx=5 ry=5"}, "", Value(5)},
  };
  for (const Case& c : cases) {
    const auto reports = check_transactions(txns(c.rows), {.level = c.level, .initial = c.initial});
    const bool valid = reports[0].verdict == Verdict::kValid;
    EXPECT_EQ(valid ? "" : topics(reports), c.topic) << c.level << "\n" << shown(txns(c.rows));
  }
}

TEST(TxnLevels, AMissedWriteOfThePastIsExplainedByItsPath) {
  const History history = txns({"wx1", "rx=1 wy1", "ry=1 rx=nil", "wz1"});
  const CheckResult result = check_history(history, {.level = "causal"});
  ASSERT_EQ(result.verdict, Verdict::kInvalid);
  EXPECT_EQ(result.finding()->witness, (std::vector<std::uint64_t>{0, 1, 2}));
  EXPECT_TRUE(result.finding()->sentence.ends_with("#2 read nil of x, which #0 replaced with 1"));
  EXPECT_EQ(result.finding()->ruled_out.back(), "causal");
}

TEST(TxnLevels, LongHistoriesAreFoundCausalInFewSteps) {
  constexpr int kTransactions = 5'000;
  Dice dice(1);
  const History history = random_txns(
      {.registers = true, .blind = true, .transactions = kTransactions, .clients = 10, .keys = 20},
      dice);
  const auto reports = check_transactions(history, {.level = "causal"});
  EXPECT_EQ(reports[0].verdict, Verdict::kValid);
  EXPECT_LE(reports[0].steps, 200U * kTransactions);
}

TEST(TxnLevels, AStrongerLevelForbidsAllThatAWeakerOneDoes) {
  for (const std::string_view strong : txn_level_names()) {
    EXPECT_TRUE(implies(TxnLevel::kStrictSerializable, level(strong)));
    EXPECT_TRUE(implies(level(strong), TxnLevel::kReadUncommitted));
    for (const std::string_view weak : txn_level_names()) {
      if (!implies(level(strong), level(weak))) continue;
      EXPECT_TRUE(strong == weak || !implies(level(weak), level(strong)));
      for (std::size_t i = 0; i < kAnomalies; ++i) {
        const auto anomaly = static_cast<Anomaly>(i);
        EXPECT_LE(forbidden_by(level(weak)).has(anomaly), forbidden_by(level(strong)).has(anomaly))
            << name_of(anomaly) << " is allowed by " << strong << " and forbidden by " << weak;
      }
    }
  }
}

TEST(TxnLevels, TheStrictestForbidsEveryAnomaly) {
  for (std::size_t i = 0; i < kAnomalies; ++i) {
    EXPECT_TRUE(forbidden_by(TxnLevel::kStrictSerializable).has(static_cast<Anomaly>(i)));
  }
  EXPECT_EQ(levels_still_possible({}), Names{"strict-serializable"});
  EXPECT_TRUE(levels_ruled_out({}).empty());
}

TEST(TxnLevels, AnUnknownNameIsRefusedWithTheNearest) {
  const auto result = txn_level_named("serialisable");
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.problem().reason,
            "unknown level 'serialisable'; the nearest known one is 'serializable'");
  const auto reports = check_transactions(txns({"ax1"}), {.level = "serialisable"});
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].verdict, Verdict::kUnknown);
  EXPECT_NE(reports[0].sentence.find("'serializable'"), std::string::npos);
}

TEST(TxnLevels, WhatALevelAllowsIsMentionedButDoesNotFailIt) {
  const auto reports =
      check_transactions(txns({"rx ay1", "ry ax1"}), {.level = "snapshot-isolation"});
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].verdict, Verdict::kValid);
  ASSERT_EQ(reports[0].argument.size(), 1U);
  EXPECT_EQ(reports[0].argument[0],
            "G2-item, which snapshot-isolation allows: no order of the transactions explains their "
            "reads: #1 comes before #0 because #1 read y without 1, which #0 appended, but #0 "
            "comes before #1 because #0 read x without 1, which #1 appended.");
}

}  // namespace
}  // namespace plumbline::checker
