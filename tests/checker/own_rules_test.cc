#include "checker/history/own_rules.h"

#include <gtest/gtest.h>

#include <sstream>

#include "checker/check.h"
#include "checker/formats/load.h"
#include "checker/history/writer.h"
#include "checker/linear/own_model.h"
#include "tests/checker/support/builder.h"
#include "tests/checker/support/random_history.h"

namespace plumbline::checker {
namespace {

std::vector<Value> step_own_register(Value& state, const Operation& op) {
  if (op.name() == "read") return {state};
  if (op.name() == "cas" && state != op.arguments[0]) {
    return op.results.size() == 2 ? Value::List{false, state} : Value::List{false};
  }
  state = op.arguments.back();
  return op.name() == "cas" ? Value::List{true} : Value::List{};
}

std::vector<Value> step_own_list(Value& state, const Operation& op) {
  if (op.name() == "get") return {state};
  Value::List items = state.list();
  items.push_back(op.arguments[0]);
  state = std::move(items);
  return {};
}

CheckOptions own_register() { return {.own_model = OwnModel{"mine", {}, step_own_register}}; }
CheckOptions own_list() { return {.own_model = OwnModel{"list", Value::List{}, step_own_list}}; }

History with_own_names(History history) {
  for (Operation& op : history.operations) op.set_own_name(op.name());
  return history;
}

History write_then_read(const Value& seen) {
  HistoryBuilder h;
  h.write(1, 5, 10).ok(20);
  h.read(2, 30).ok(40, {seen});
  return h;
}

TEST(OwnModel, ARegisterGetsTheVerdictsOfTheBuiltInOne) {
  int invalid = 0;
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    Dice dice(seed);
    const RandomShape shape{.operations = 14, .keys = 2, .unique_values = seed % 2 == 0};
    const History history = tampered(linearizable_history(shape, dice), dice);
    const Verdict expected = check_history(history, {.model = "cas-register"}).verdict;
    ASSERT_EQ(check_history(with_own_names(history), own_register()).verdict, expected) << seed;
    invalid += expected == Verdict::kInvalid ? 1 : 0;
  }
  EXPECT_GT(invalid, 100);
  EXPECT_LT(invalid, 500);
}

TEST(OwnModel, KeysShareOneStateOnRequest) {
  History history = write_then_read(5);
  history.operations[1].key = "y";
  CheckOptions options = own_register();
  EXPECT_EQ(check_history(history, options).verdict, Verdict::kInvalid);
  options.own_model->per_key = false;
  EXPECT_EQ(check_history(history, options).verdict, Verdict::kValid);
}

TEST(OwnModel, ARefusalNamesBothAnswers) {
  const History history = write_then_read(7);
  const OwnModel own{"mine", 3, step_own_register};
  const auto model = model_info_of(own).make({.own = &own});
  const Action read = model->compile(history.operations[1]);
  std::vector<Entry> none;
  model->prepare(none);
  EXPECT_EQ(model->refusal(model->initial(), read), "it returned 7, but the model returns 3");
}

TEST(OwnModel, AnotherLevelIsNotJudged) {
  CheckOptions options = own_register();
  options.level = "session";
  EXPECT_EQ(check_history(write_then_read(5), options).verdict, Verdict::kUnknown);
}

TEST(OwnModel, TwoOfTwentyUnknownAppendsAreFoundWithoutTryingAllTheirOrders) {
  HistoryBuilder h;
  for (int i = 0; i < 20; ++i) h.append(1, i, 2 * i).unknown(2 * i + 1);
  h.append(2, 50, 50).ok(51);
  h.get(2, 60).ok(61, {list_of({11, 50, 7})});
  const CheckResult result = check_history(h, own_list());
  EXPECT_EQ(result.verdict, Verdict::kValid);
  EXPECT_LT(result.reports[0].steps, 50'000U);
}

TEST(OwnModel, AWrongAnswerAfterManyAppendsIsInTheWitness) {
  HistoryBuilder h;
  Value::List seen;
  for (int i = 0; i < 60; ++i) {
    h.append(1, i, 2 * i).ok(2 * i + 1);
    if (i != 58) seen.emplace_back(i);
  }
  h.get(2, 200).ok(201, {list_of(seen)});
  const CheckResult result = check_history(h, own_list());
  ASSERT_EQ(result.verdict, Verdict::kInvalid);
  EXPECT_EQ(result.model, "list");
  EXPECT_EQ(result.finding()->witness.back(), 60U);
  EXPECT_LT(result.finding()->steps, 100'000U);
}

TEST(OwnNames, SurviveAFileAndNeedRulesOfTheUser) {
  const History history = with_own_names(write_then_read(5));
  std::istringstream file(history_text(history).value());
  const Result<History> loaded = load_history(file, "file", {});
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded.value(), history);
  EXPECT_EQ(loaded.value().operations[0].name(), "write");
  EXPECT_EQ(check_history(history, {.level = "bank"}).verdict, Verdict::kUnknown);
}

TEST(OwnCheck, ReplacesTheGuessedModelButNotANamedOne) {
  CheckOptions options{.own_checks = {{"anything", [](const History&) { return std::nullopt; }}}};
  EXPECT_EQ(check_history(write_then_read({}), options).verdict, Verdict::kValid);
  options.level = "linearizable";
  EXPECT_EQ(check_history(write_then_read({}), options).verdict, Verdict::kInvalid);
}

TEST(OwnCheck, ItsWitnessIsSortedAndWithinTheHistory) {
  const auto object = [](const History&) { return Objection{"", {1, 99, 0, 1}}; };
  const CheckResult result = check_history(write_then_read(5), {.own_checks = {{"rule", object}}});
  ASSERT_EQ(result.verdict, Verdict::kInvalid);
  EXPECT_EQ(result.finding()->sentence, "rule is violated");
  EXPECT_EQ(result.finding()->witness, (std::vector<std::uint64_t>{0, 1}));
  EXPECT_EQ(result.finding()->to, 40 * HistoryBuilder::kMs);
}

}  // namespace
}  // namespace plumbline::checker
