// A store that publishes revisions, replayed in their order (checker/mvcc/replay.h).

#include "checker/mvcc/replay.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <string>

#include "checker/history/text.h"
#include "checker/mvcc/order.h"
#include "tests/checker/mvcc/mvcc_builder.h"
#include "tests/checker/mvcc/mvcc_twin.h"
#include "tests/checker/support/cases.h"
#include "tests/checker/support/mvcc_history.h"

namespace plumbline::checker::mvcc {
namespace {

std::string calls_of(const History& history) {
  std::string out;
  for (const Operation& op : history.operations) {
    out += "\n" + std::to_string(op.invoked_at / 1000000) + ".." +
           std::to_string(op.returned_at / 1000000) + " " + client_text(op) + " " + answer_text(op);
  }
  return out;
}

Replayed replayed(const History& history, MvccOptions options = {}) {
  const Journal journal(history);
  return replay(journal, options);
}

TEST(MvccReplay, APutOfUnknownOutcomeMayKeepTheValue) {
  for (const std::int64_t seen : {1, 2}) {
    StoreBuilder h;
    h.put_ok(1, "a", 1, 10, 2);
    h.request(2, put("a", 2, {option("ignore_value", true)}), 20);
    h.range_ok(1, "a", {kv("a", seen, 2, 3, 2)}, 30, 3);
    EXPECT_EQ(report_of(h, "mvcc-replay").verdict, seen == 1 ? Verdict::kValid : Verdict::kInvalid);
  }
}

TEST(MvccReplay, OnlyTheBranchThatRanReadsBelowACompaction) {
  for (const bool runs : {false, true}) {
    const Value none{Value::List()};
    const Value read = list_of({"range", "b", Value(), option("revision", 1)});
    const Value written = list_of({"put", Value()});
    const Value with_read = list_of({put("a", 2), read});
    StoreBuilder h;
    h.put_ok(1, "a", 1, 10, 2);
    h.call(1, Function::kCompact, "", {2}, 20).ok(25).revision(2);
    const Value responses = runs ? list_of({written, list_of({"range", none, 0, false})}) : none;
    h.request(1, list_of({"txn", none, runs ? with_read : none, with_read}), 30)
        .ok(35, {list_of({"txn", true, responses})})
        .revision(runs ? 3 : 2);
    EXPECT_EQ(report_of(h, "mvcc-compaction").verdict, runs ? Verdict::kInvalid : Verdict::kValid);
  }
}

TEST(MvccReplay, AFindingAboutABinaryKeyIsText) {
  StoreBuilder h;
  h.put_ok(1, "k\xff", 1, 10, 2);
  h.range_ok(1, "k\xff", {}, 30, 2);
  const std::string sentence = report_of(h, "mvcc-replay").sentence;
  EXPECT_NE(sentence.find("k\\xff"), std::string::npos) << sentence;
  EXPECT_EQ(sentence.find('\xff'), std::string::npos) << sentence;
}

TEST(MvccReplay, CorrectStoresRaiseNoAlarm) {
  int undecided = 0;
  for (std::uint64_t seed = 0; seed < cases(4000U); ++seed) {
    Dice dice(seed);
    MvccShape shape;
    shape.watches = static_cast<int>(dice.below(3));
    shape.leases = static_cast<int>(dice.below(4));
    shape.unknown_percent = static_cast<int>(dice.below(40));
    const History history = mvcc_history(shape, dice);
    ASSERT_EQ(fault_of(history), std::nullopt) << seed;
    const Journal journal(history);
    const Report order = check_order(journal);
    ASSERT_EQ(order.verdict, Verdict::kValid) << seed << order.sentence << calls_of(history);
    const Replayed result = replay(journal, {});
    ASSERT_NE(result.report.verdict, Verdict::kInvalid)
        << seed << ": " << result.report.sentence << calls_of(history);
    if (result.report.verdict == Verdict::kUnknown) ++undecided;
  }
  EXPECT_LT(undecided, 40);
}

// PLUMBLINE_CASES scales how many histories are compared.
TEST(MvccReplayTwin, AgreesOnSmallHistories) {
  const int histories = scaled(12'000);
  int valid = 0;
  int invalid = 0;
  for (std::uint64_t seed = 0; seed < static_cast<std::uint64_t>(histories); ++seed) {
    Dice dice(seed);
    MvccShape shape{.operations = 7, .clients = 4, .keys = 2, .watches = 0, .leases = 0};
    shape.unknown_percent = static_cast<int>(dice.below(50));
    shape.txn_percent = 40;
    History history = mvcc_history(shape, dice);
    if (dice.percent(70)) history = with_a_lie(std::move(history), dice);
    const Journal journal(history);
    const Report order = check_order(journal);
    const Report report = replay(journal, {}).report;
    ASSERT_NE(report.verdict, Verdict::kUnknown) << seed << report.sentence << calls_of(history);
    const Verdict verdict = merge(order.verdict, report.verdict);
    const bool explained = brute_force_explains(history);
    ASSERT_EQ(verdict == Verdict::kValid, explained)
        << seed << ": " << order.sentence << report.sentence << calls_of(history);
    ++(explained ? valid : invalid);
  }
  EXPECT_GT(valid, histories / 3);
  EXPECT_GT(invalid, histories / 6);
  std::printf("mvcc: %d histories agree with the reference implementation: %d invalid\n", histories,
              invalid);
}

// As after many kills of the leader. Only the version in the last read shows which puts happened.
TEST(MvccReplay, WritesThatWereLostLongAgoDoNotSpendTheBudget) {
  StoreBuilder store;
  for (int i = 0; i < 30; ++i) store.request(100 + i, put("lost", i), i).unknown(50);
  store.put_ok(1, "other", 0, 100, 2);
  for (int i = 0; i < 4; ++i) store.request(200 + i, put("k", i), 200 + i).unknown(250);
  store.put_ok(1, "k", 9, 300, 7);
  store.range_ok(1, "k", {list_of({"k", 9, 3, 7, 5, 0})}, 400, 7);
  const Report report = report_of(store.history(), "mvcc-replay", {.step_budget = 100});
  EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
}

// The newest of the five changes is the one that was lost, so the first choice is wrong.
TEST(MvccReplay, AWrongChoiceIsNotFollowedByAllThatWasLostLongAgo) {
  StoreBuilder store;
  for (int i = 0; i < 30; ++i) store.request(100 + i, put("k", 100 + i), i).unknown(50);
  for (int revision = 2; revision < 30; ++revision)
    store.put_ok(1, "other", 0, 10 * revision + 100, revision);
  for (int i = 0; i < 4; ++i) store.request(200 + i, put("k", i), 500 + i).unknown(550);
  store.request(204, put("other", 1), 504).unknown(550);
  store.put_ok(1, "k", 9, 600, 34);
  store.range_ok(1, "k", {list_of({"k", 9, 30, 34, 5, 0})}, 700, 34);
  const Report report = report_of(store.history(), "mvcc-replay", {.step_budget = 1000});
  EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
  EXPECT_GT(report.steps, 1000U) << "the search among all changes was meant to spend the budget";
}

// As after a long stall. All values are overwritten, so only the revisions of creation tell the
// order.
TEST(MvccReplay, RevisionsOfCreationOrderALongRowOfUnknownChanges) {
  constexpr int kKeys = 20;
  const auto key = [](int i) { return "k" + std::to_string(i); };
  StoreBuilder store;
  for (int i = 0; i < kKeys; ++i) store.request(100 + i, put(key(i), i), i).unknown(50);
  for (int i = 0; i < kKeys; ++i) {
    const int revision = 2 + kKeys + i;
    store.put_ok(1, key(i), 99, 100 * revision, revision);
    store.range_ok(1, key(i), {list_of({key(i), 99, 2 + i, revision, 2, 0})}, 100 * revision + 50,
                   revision);
  }
  const Report report = report_of(store.history(), "mvcc-replay", {.step_budget = 1000});
  EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
}

// Only the final state shows that the delete came last, and many choices lie in between.
TEST(MvccReplay, ASpentBudgetDoesNotAccuseTheFinalState) {
  StoreBuilder store;
  store.put_ok(1, "k", 0, 0, 2);
  store.request(2, put("k", 1), 10).unknown(50);
  store.request(3, erase("k"), 20).unknown(50);
  store.put_ok(1, "other", 0, 100, 5);
  for (int i = 1; i <= 6; ++i) store.request(10 + i, put("other", i), 200 + i).unknown(250);
  store.put_ok(1, "other", 9, 300, 12);
  const Value other = list_of({"other", 9, 5, 12, 8, 0});
  store.call(4, Function::kState, "", {}, 400)
      .ok(405, {list_of({"state", 12, Value(std::vector<Value>{other})})});
  const History history = store.history();
  EXPECT_EQ(report_of(history, "convergence").verdict, Verdict::kValid);
  EXPECT_EQ(report_of(history, "convergence", {.step_budget = 100}).verdict, Verdict::kUnknown);
}

TEST(MvccReplay, AHundredThousandOperations) {
  Dice dice(11);
  MvccShape shape{.operations = 100'000, .clients = 50, .keys = 24, .watches = 1, .leases = 3};
  shape.unknown_percent = 5;
  const History history = mvcc_history(shape, dice);
  const Replayed result = replayed(history);
  EXPECT_EQ(result.report.verdict, Verdict::kValid) << result.report.sentence;
  EXPECT_LT(result.report.steps, 400'000U);
}

}  // namespace
}  // namespace plumbline::checker::mvcc
