// The leading finding, its proof, and what its text keeps.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/check.h"
#include "checker/history/contrast.h"
#include "checker/initial_value.h"
#include "checker/verdict/verdict_json.h"
#include "tests/checker/support/builder.h"

namespace plumbline::checker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Value::List numbers_up_to(int last) {
  Value::List numbers;
  for (int number = 1; number <= last; ++number) numbers.emplace_back(number);
  return numbers;
}

TEST(Leading, EarliestOfManyFailingKeysIsExplained) {
  HistoryBuilder h;
  for (int i = 0; i < 12; ++i) {
    const std::string key(1, static_cast<char>('l' - i));
    const std::int64_t at = std::int64_t{100} * i;
    h.call(1, Function::kWrite, key, {1}, at).ok(at + 5);
    h.call(1, Function::kWrite, key, {2}, at + 10).ok(at + 15);
    h.call(2, Function::kRead, key, {}, at + 20).ok(at + 25, {1});
  }
  const CheckResult result = check_history(h);
  const Report& leading = *result.finding();
  EXPECT_EQ(leading.key, "l");
  EXPECT_EQ(leading.topic, "stale-read");
  EXPECT_THAT(leading.witness, ElementsAre(0, 1, 2));
  EXPECT_TRUE(leading.is_proof);
  EXPECT_EQ(result.reports[11].key, "a");
  EXPECT_THAT(result.reports[11].witness, testing::IsEmpty());
  EXPECT_EQ(check_result_from_json(to_json(result), "verdict.json").value(), result);
}

TEST(Leading, FindingWithAProofTakesThePlaceOfOneWithout) {
  const Report first{.verdict = Verdict::kInvalid, .property = "a", .key = "first"};
  const Report other{.verdict = Verdict::kInvalid, .property = "b", .is_proof = true};
  const Report proven{.verdict = Verdict::kInvalid, .property = "a", .key = "x", .is_proof = true};
  EXPECT_EQ(main_finding(std::vector{first, other})->key, "first");
  EXPECT_EQ(main_finding(std::vector{first, other, proven})->key, "x");
}

History counter_that_lags_by_one(int adds) {
  HistoryBuilder h;
  for (std::int64_t i = 0; i < adds; ++i) h.call(1, Function::kAdd, "x", {1}, 2 * i).ok(2 * i + 1);
  h.read(2, 1'000).ok(1'001, {adds - 1});
  return h;
}

TEST(Proofs, WitnessOfALowSumGrowsByTheAddsThatItNeeds) {
  const CheckResult result = check_history(counter_that_lags_by_one(4));
  EXPECT_TRUE(result.finding()->is_proof);
  EXPECT_THAT(result.finding()->witness, ElementsAre(0, 1, 2, 3, 4));
}

// By itself, the witness is refused too: as a sum that is too high.
TEST(Proofs, WitnessThatNeedsTooManyOperationsIsNoProof) {
  const History history = counter_that_lags_by_one(100);
  const CheckResult result = check_history(history);
  EXPECT_FALSE(result.finding()->is_proof);
  EXPECT_THAT(render_text(result, history), HasSubstr("not confirmed as a proof"));
}

TEST(Proofs, UsersCheckSeesOnlyTheWholeHistory) {
  int calls = 0;
  const OwnCheck check{"rule", [&](const History&) {
                         ++calls;
                         return Objection{"wrong", {0}};
                       }};
  const CheckResult result = check_history(counter_that_lags_by_one(2), {.own_checks = {check}});
  EXPECT_EQ(calls, 1);
  EXPECT_FALSE(result.finding()->is_proof);
}

TEST(InitialValue, IsSuggestedOnlyWhereItHelps) {
  HistoryBuilder h;
  h.read(1, 0).ok(1, {0});
  h.write(2, 0, 2).fail(3);
  EXPECT_EQ(find_likely_initial_value(h, {}, check_history(h)), Value(0));
  EXPECT_EQ(check_history(h, {.params = {.initial = Value(0)}}).verdict, Verdict::kValid);
  HistoryBuilder late;
  late.write(1, 1, 0).ok(1);
  late.read(1, 2).ok(3, {0});
  EXPECT_EQ(find_likely_initial_value(late, {}, check_history(late)), std::nullopt);
}

TEST(InitialValue, ReadOfItAfterAWriteIsStale) {
  HistoryBuilder h;
  h.write(1, 1, 0).ok(1);
  h.read(2, 2).ok(3, {0});
  EXPECT_THAT(render_text(check_history(h, {.params = {.initial = Value(0)}}), h),
              HasSubstr("explain stale-read"));
}

TEST(InitialValue, FinalReadsOfACounterIncludeIt) {
  HistoryBuilder h;
  h.call(1, Function::kAdd, "x", {1}, 0).ok(1);
  h.read(1, 2).ok(3, {-4});
  History history = h;
  history.operations[1].set_note("final read");
  EXPECT_EQ(check_history(history, {.params = {.initial = Value(-5)}}).verdict, Verdict::kValid);
}

TEST(Contrasts, ListsKeepWhereTheyDiffer) {
  const Value whole = numbers_up_to(20);
  Value::List fewer = whole.list();
  std::erase(fewer, Value(10));
  const Value lacking = fewer;
  const Contrast contrast{&whole, &lacking};
  EXPECT_EQ(contrast.text(whole), "[1, 2, 3, ... 5 more ..., 9, 10, ... 7 more ..., 18, 19, 20]");
  EXPECT_EQ(contrast.text(lacking), "[1, 2, 3, ... 5 more ..., 9, 11, ... 6 more ..., 18, 19, 20]");
  EXPECT_EQ(Contrast().text(whole), to_text(whole));
}

TEST(Contrasts, StringsKeepWhereTheyDiffer) {
  const Value one = std::string(100, 'a') + "ONE" + std::string(100, 'z');
  const Value other = std::string(100, 'a') + "TWO" + std::string(100, 'z');
  EXPECT_THAT((Contrast{&one, &other}.text(one)), HasSubstr("aONEz"));
  EXPECT_THAT((Contrast{&one, &other}.text(other)), HasSubstr("aTWOz"));
}

TEST(Contrasts, ReadsOfTransactionsThatDisagreeShowWhere) {
  HistoryBuilder h;
  for (const Value& number : numbers_up_to(20))
    h.call(number.number(), Function::kTxn, "", {list_of({"append", "x", number})}, 0).unknown(1);
  Value::List swapped = numbers_up_to(20);
  std::swap(swapped[9], swapped[10]);
  const auto read = [&](std::int64_t at, const Value& list) {
    h.call(1, Function::kTxn, "", {list_of({"r", "x", Value()})}, at)
        .ok(at + 1, {list_of({"r", "x", list})});
  };
  read(2, numbers_up_to(20));
  read(4, swapped);
  const CheckResult result = check_history(h);
  EXPECT_THAT(result.finding()->sentence, HasSubstr("9, 11, ..."));
  EXPECT_THAT(render_text(result, h), HasSubstr("9, 10, ..."));
}

TEST(Params, TextIsReadAgainAsTheSame) {
  constexpr const char* kOfSimulatedRun =
      "quiet-from=1,catch-up=2,lease-bound=3,cache-bound=4,drift=5,available-ppm=6,disturbed=n1+n2";
  for (const char* words :
       {"", "init=\"7\"", "init=nil,excerpt,durable=no",
        "total=5,negative=allowed,independent-keys=no,accounts=3", kOfSimulatedRun})
    EXPECT_EQ(Params::parse(words).value().text(), words);
}

}  // namespace
}  // namespace plumbline::checker
