#include "checker/linear/valid_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "checker/check.h"
#include "checker/formats/micro.h"
#include "checker/linear/linear.h"
#include "checker/linear/models.h"
#include "checker/verdict/verdict_json.h"
#include "tests/checker/support/model_histories.h"

namespace plumbline::checker {
namespace {

// Tries every order on plain values. A set of operations is a mask.
struct PlainOrders {
  const std::vector<Operation>& ops;
  const PlainModel& model;

  bool may_follow(unsigned placed, std::size_t i) const {
    for (std::size_t j = 0; j < ops.size(); ++j) {
      const bool before = ops[j].outcome == Outcome::kOk && ops[j].returned_at < ops[i].invoked_at;
      if (before && (placed >> j & 1) == 0) return false;
    }
    return (placed >> i & 1) == 0 && ops[i].outcome != Outcome::kFail;
  }

  std::uint64_t longest(unsigned placed, const Value& state) const {
    std::uint64_t most = 0;
    for (std::size_t i = 0; i < ops.size(); ++i) {
      if (!may_follow(placed, i)) continue;
      for (const Value& next : model.after(ops[i], state)) {
        most = std::max(most,
                        longest(placed | 1U << i, next) + (ops[i].outcome == Outcome::kOk ? 1 : 0));
      }
    }
    return most;
  }

  void expect_valid_and_stuck(const ValidOrder& order) const {
    unsigned placed = 0;
    std::vector<Value> states = {model.first_state()};
    const auto after = [&](std::size_t i) {
      std::vector<Value> all;
      for (const Value& state : states) {
        for (const Value& next : model.after(ops[i], state)) all.push_back(next);
      }
      return all;
    };
    for (const ValidOrder::Step& step : order.steps) {
      EXPECT_TRUE(may_follow(placed, step.operation));
      placed |= 1U << step.operation;
      states = after(step.operation);
    }
    EXPECT_FALSE(states.empty());
    for (std::size_t i = 0; i < ops.size(); ++i) {
      const bool next = ops[i].outcome == Outcome::kOk && may_follow(placed, i);
      EXPECT_EQ(std::ranges::count(order.refused, i, &ValidOrder::Step::operation), next ? 1 : 0);
      EXPECT_TRUE(!next || after(i).empty());
    }
  }
};

TEST(ValidOrder, IsAsLongAsTheReferenceImplementationFindsForEachModel) {
  for (const std::string_view name : model_names()) {
    const ModelInfo& info = *model_named(name);
    if (info.name == "mvcc") continue;  // It has no plain model; see the examples below.
    const auto plain = plain_model(info.name);
    int compared = 0;
    for (std::uint64_t seed = 0; seed < 600; ++seed) {
      Dice dice(seed);
      Draw draw{dice, dice.percent(60)};
      const ModelShape shape{.operations = 7, .clients = 2 + static_cast<int>(seed % 4)};
      const History history = with_lies(*plain, right_history(*plain, shape, draw), draw);
      const std::vector<Request> requests = requests_of(history);
      const Report finding = check_linearizability(requests, info).front();
      if (finding.verdict != Verdict::kInvalid) continue;
      SCOPED_TRACE(std::string(info.name) + ", seed " + std::to_string(seed));
      std::uint64_t budget = 1'000'000;
      const auto order = find_valid_order(requests, finding, info, {}, budget);
      ASSERT_TRUE(order && order->longest) << render_text(finding, history);
      const PlainOrders reference{history.operations, *plain};
      ASSERT_EQ(order->placed, reference.longest(0, plain->first_state()));
      reference.expect_valid_and_stuck(*order);
      ++compared;
    }
    EXPECT_GT(compared, 30) << info.name;
  }
}

TEST(ValidOrder, IsCalledLongestOnlyIfTheBudgetSufficed) {
  // The swap that returns first leads to a shorter order than its rival.
  const History history = parse_micro(
                              "c1 w(x 0) [0..1]; c1 cas(x 0 1)->true [2..5]; c2 cas(x 0 2)->true "
                              "[2..6]; c3 r(x)->2 [2..7]; c4 r(x)->2 [2..8]")
                              .value();
  const std::vector<Request> requests = requests_of(history);
  const ModelInfo& model = *model_named("cas-register");
  const Report finding = check_linearizability(requests, model).front();
  int shorter = 0;
  int longest = 0;
  for (std::uint64_t steps = 0; steps < 1'000; steps += 10) {
    std::uint64_t budget = steps;
    const auto order = find_valid_order(requests, finding, model, {}, budget);
    if (!order) continue;
    EXPECT_TRUE(!order->longest || order->placed == 4) << steps;
    shorter += order->placed < 4 ? 1 : 0;
    longest += order->longest ? 1 : 0;
  }
  EXPECT_GT(shorter, 0);
  EXPECT_GT(longest, 0);
}

// "STATE / REASON" of the first report with an order, which must survive verdict.json.
std::string stop_of(const std::string& micro, const CheckOptions& options) {
  const CheckResult result = check_history(parse_micro(micro).value(), options);
  EXPECT_TRUE(check_result_from_json(to_json(result), "verdict.json").value() == result);
  for (const Report& report : result.reports) {
    if (const auto& order = report.valid_order)
      return order->last_state() + " / " + order->refused.at(0).text;
  }
  return "no order";
}

TEST(ValidOrder, NamesTheStateAndWhatContradictsIt) {
  const auto stop = [](const char* model, const char* micro) {
    return stop_of(micro, {.model = model, .level = "linearizable"});
  };
  EXPECT_EQ(stop("register", "c1 w(x 1); c1 w(x 2); c2 r(x)->1"),
            "2 / it returned 1, but the state is 2");
  EXPECT_EQ(stop("mutex", "c1 acq(); c2 acq()"), "locked / it succeeded, but the state is locked");
  EXPECT_EQ(stop("set", "c1 add(1); c1 add(2); c2 r()->[2]"),
            "[1, 2] / its answer lacks 1, which is in the set");
  EXPECT_EQ(stop("kv-append", "c1 put(x [1 2 3 4]); c2 get(x)->[1 2 4]"),
            "[1, 2, 3, 4] / as element 3 it saw 4, but the state has 3 there");
  EXPECT_EQ(stop("multi-register", "c1 wx1 wy2; c2 rx1 ry_"),
            "{\"x\": 1, \"y\": 2} / it read nil of y, which holds 2");
  EXPECT_TRUE(stop("mvcc", "c1 kv([put a 1])->[put nil]; c2 kv([range a nil])->[range [] 0 false]")
                  .ends_with("/ it was answered with no key \"a\", which existed"));
}

TEST(ValidOrder, WorksWithTheModelOfAUser) {
  const OwnModel doubler{"doubler", 1, [](Value& state, const Operation&) {
                           state = 2 * state.number();
                           return std::vector<Value>(1, state);
                         }};
  const std::string stop = stop_of("c1 gen()->2; c1 gen()->4; c2 gen()->7", {.own_model = doubler});
  EXPECT_TRUE(stop.starts_with("4 / ")) << stop;
  EXPECT_NE(stop.find('8'), std::string::npos) << stop;
}

TEST(ValidOrder, FollowsTheRevisionsOfAStore) {
  const std::string puts = "c1 kv([put a 1])->[put nil] @2; c1 kv([put a 2])->[put nil] @3; ";
  for (const char* revision : {"@2", "@3"}) {
    const std::string stop =
        stop_of(puts + "c2 kv([range a nil])->[range [[a 1 2 2 1 0]] 1 false] " + revision, {});
    EXPECT_TRUE(stop.starts_with("revision 3: a = 2 / ")) << stop;
    EXPECT_NE(stop.find("range(a) by c2"), std::string::npos) << stop;
  }
}

}  // namespace
}  // namespace plumbline::checker
