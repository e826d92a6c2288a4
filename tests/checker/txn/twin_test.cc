// The checker is right before it is fast: its verdicts on random small histories are those of a
// twin that tries every serial order and every subset of the unknown transactions.
// PLUMBLINE_CASES scales the number of histories.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <string>

#include "checker/txn/txn.h"
#include "tests/checker/support/cases.h"
#include "tests/checker/support/random_txns.h"
#include "tests/checker/txn/level_twin.h"
#include "tests/checker/txn/notation.h"
#include "tests/checker/txn/twin.h"

namespace plumbline::checker {
namespace {

constexpr int kHistories = 5'000;
constexpr int kHistoriesAtEachLevel = 500;

struct Rule {
  const char* level;
  OrderRule rule;
};
constexpr std::array kRules = {
    Rule{"serializable", OrderRule::kNothing},
    Rule{"strong-session-serializable", OrderRule::kSessions},
    Rule{"strict-serializable", OrderRule::kSessionsAndRealTime},
};

int histories(int count = kHistories) {
  return scaled(count);
}

TxnShape small_shape(Dice& dice) {
  TxnShape shape;
  shape.transactions = 2 + static_cast<int>(dice.below(5));
  shape.clients = 1 + static_cast<int>(dice.below(4));
  shape.keys = 1 + static_cast<int>(dice.below(3));
  shape.steps_max = 1 + static_cast<int>(dice.below(4));
  shape.unknown_percent = dice.percent(50) ? 0 : 25;
  shape.fail_percent = dice.percent(50) ? 0 : 15;
  shape.lie_percent = dice.percent(20) ? 0 : 35;
  shape.gap_max = 1 + static_cast<int>(dice.below(6));
  return shape;
}

struct Tally {
  int valid = 0;
  int invalid = 0;
  int undecided = 0;
};

void compare(const History& history, Tally& tally) {
  ASSERT_FALSE(fault_of(history)) << *fault_of(history);
  for (const Rule& rule : kRules) {
    const auto reports = check_transactions(history, {.level = rule.level});
    Verdict verdict = Verdict::kValid;
    for (const Report& report : reports) verdict = merge(verdict, report.verdict);
    const bool expected = some_serial_order(history, rule.rule);
    EXPECT_EQ(verdict, expected ? Verdict::kValid : Verdict::kInvalid)
        << rule.level << ": " << topics(reports) << "\n"
        << reports[0].sentence;
    ++(expected ? tally.valid : tally.invalid);
  }
}

template <typename Shape>
void compare_many(const char* what, std::uint64_t seed, Shape adjust) {
  Tally tally;
  for (int i = 0; i < histories(); ++i) {
    Dice dice(seed + static_cast<std::uint64_t>(i));
    TxnShape shape = small_shape(dice);
    adjust(shape);
    History history = random_txns(shape, dice);
    if (dice.percent(25)) history = with_other_read(std::move(history), dice);
    compare(history, tally);
    if (testing::Test::HasFailure()) FAIL() << "seed " << seed + i << "\n" << shown(history);
  }
  std::printf("%s: %d histories at 3 levels: %d valid, %d invalid\n", what, histories(),
              tally.valid, tally.invalid);
  EXPECT_GT(tally.valid, histories() / 3);
  EXPECT_GT(tally.invalid, histories() / 3);
}

// Every level against every order of the versions. Only the two levels between read-atomic and
// snapshot isolation may be undecided.
void compare_levels(const char* what, std::uint64_t seed, bool registers, bool blind) {
  const int count = histories(kHistoriesAtEachLevel);
  std::map<std::string_view, Tally> tallies;
  for (int i = 0; i < count; ++i) {
    Dice dice(seed + static_cast<std::uint64_t>(i));
    TxnShape shape = small_shape(dice);
    shape.transactions = std::min(shape.transactions, 5);
    shape.registers = registers;
    shape.blind = blind;
    if (registers && dice.percent(50)) shape.initial = Value(0);
    History history = random_txns(shape, dice);
    if (dice.percent(25)) history = with_other_read(std::move(history), dice);
    const LevelTwin twin(history, shape.initial);
    for (const std::string_view level : checked_txn_levels()) {
      // What read uncommitted makes of lists that no committed state explains is not defined.
      if (!registers && level == "read-uncommitted" && !twin.allows("read-committed")) continue;
      const auto reports =
          check_transactions(history, {.level = std::string(level), .initial = shape.initial});
      Verdict verdict = Verdict::kValid;
      for (const Report& report : reports) verdict = merge(verdict, report.verdict);
      Tally& tally = tallies[level];
      if (verdict == Verdict::kUnknown) {
        ++tally.undecided;
        ASSERT_NE(level, kCausalLevel) << shown(history);
        EXPECT_FALSE(forbidden_by(txn_level_named(level).value()).has(Anomaly::kGNonadjacent));
        EXPECT_TRUE(forbidden_by(txn_level_named(level).value()).has(Anomaly::kGSingle));
        continue;
      }
      EXPECT_EQ(verdict, twin.allows(level) ? Verdict::kValid : Verdict::kInvalid)
          << level << ": " << topics(reports) << "\n"
          << reports[0].sentence;
      ++(verdict == Verdict::kValid ? tally.valid : tally.invalid);
    }
    if (testing::Test::HasFailure()) FAIL() << "seed " << seed + i << "\n" << shown(history);
  }
  for (const auto& [level, tally] : tallies) {
    std::printf("%s, %s: %d valid, %d invalid, %d undecided\n", what, std::string(level).c_str(),
                tally.valid, tally.invalid, tally.undecided);
    EXPECT_GT(tally.valid, count / 10);
    EXPECT_LE(tally.undecided, 1 + count / 100);
  }
}

TEST(TxnTwin, ListsAgreeAtEachLevel) { compare_levels("list-append", 40'000'000, false, false); }

TEST(TxnTwin, RegistersAgreeAtEachLevel) { compare_levels("rw-register", 50'000'000, true, false); }

TEST(TxnTwin, BlindRegistersAgreeAtEachLevel) {
  compare_levels("blind rw-register", 60'000'000, true, true);
}

TEST(TxnTwin, ADirtyReadDoesNotHideWhichVersionAWriteReplaced) {
  const History history = txns({"rx=3 wx1 wx2", "rx=2 rx=1 wx3"});
  EXPECT_FALSE(LevelTwin(history).allows("read-uncommitted"));
  EXPECT_EQ(topics(check_transactions(history, {.level = "read-uncommitted"})), "cyclic-versions");
}

TEST(TxnTwin, ListsAgreeWithEveryOrder) {
  compare_many("list-append", 10'000'000, [](TxnShape&) {});
}

TEST(TxnTwin, RegistersThatAreReadBeforeTheyAreWrittenAgreeWithEveryOrder) {
  compare_many("read-write registers", 20'000'000, [](TxnShape& shape) {
    shape.registers = true;
    shape.unknown_percent = 0;
  });
}

TEST(TxnTwin, BlindRegistersAgreeWithEveryOrder) {
  compare_many("blind registers", 30'000'000, [](TxnShape& shape) {
    shape.registers = true;
    shape.blind = true;
  });
}

}  // namespace
}  // namespace plumbline::checker
