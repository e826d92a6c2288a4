// Convergence and no-resurrection.

#include "tests/checker/guarantees/support.h"

namespace plumbline::checker {
namespace {

Value copies_of(Value::List owners, const std::vector<std::pair<const char*, int>>& contents) {
  Value::List copies;
  for (const auto& [server, content] : contents) copies.emplace_back(Value::List{server, content});
  return Value::List{"copies", std::move(owners), copies};
}

TEST(Convergence, NeedsEqualCopiesOnExactlyTheOwners) {
  const auto verdict = [](const Value& last) {
    HistoryBuilder h;
    h.call(1, Function::kState, "x", {}, 10).ok(20, {copies_of({"a", "b"}, {{"a", 0}})});
    h.call(1, Function::kState, "x", {}, 30).ok(40, {last});
    return verdict_of("convergence", h);
  };
  EXPECT_EQ(verdict(copies_of({"a", "b"}, {{"b", 1}, {"a", 1}})), Verdict::kValid);
  EXPECT_EQ(verdict(copies_of({"a", "b"}, {})), Verdict::kValid);
  EXPECT_EQ(verdict(copies_of({"a", "b"}, {{"a", 1}, {"b", 2}})), Verdict::kInvalid);
  EXPECT_EQ(verdict(copies_of({"a", "b"}, {{"a", 1}})), Verdict::kInvalid);
  EXPECT_EQ(verdict(copies_of({"a", "b"}, {{"a", 1}, {"b", 1}, {"c", 1}})), Verdict::kInvalid);
  EXPECT_EQ(verdict(copies_of({"a", "a"}, {{"a", 1}})), Verdict::kInvalid);
  EXPECT_EQ(verdict_of("convergence", History{}), Verdict::kUnknown);
}

TEST(NoResurrection, NeedsADeleteBetweenTheWriteAndTheRead) {
  const auto verdict = [](std::int64_t written_at, std::int64_t deleted_at) {
    HistoryBuilder h;
    h.call(1, Function::kWrite, "x", {7}, 10).ok(written_at);
    h.call(2, Function::kWrite, "x", {Value()}, 30).ok(deleted_at);
    h.call(3, Function::kRead, "x", {}, 50).ok(60, {7});
    return verdict_of("no-resurrection", h);
  };
  EXPECT_EQ(verdict(20, 40), Verdict::kInvalid);
  EXPECT_EQ(verdict(30, 40), Verdict::kValid);
  EXPECT_EQ(verdict(20, 50), Verdict::kValid);
}

TEST(NoResurrection, AccusesNoLinearizableHistory) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Dice dice(seed);
    RandomShape shape;
    shape.operations = 20;
    shape.map = true;
    shape.keys = 3;
    shape.unique_values = dice.percent(50);
    EXPECT_EQ(verdict_of("no-resurrection", linearizable_history(shape, dice)), Verdict::kValid)
        << seed;
  }
}

}  // namespace
}  // namespace plumbline::checker
