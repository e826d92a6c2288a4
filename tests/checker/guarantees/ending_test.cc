#include "checker/guarantees/ending.h"

#include <gtest/gtest.h>

#include "checker/check.h"

namespace plumbline::checker {
namespace {

// Operations follow each other, and take a second each.
class Sequence {
 public:
  explicit Sequence(const char* model) { history.meta.semantics = model; }

  Sequence& add(Function function, Values arguments, Values results = {},
                Outcome outcome = Outcome::kOk) {
    Operation& op = history.operations.emplace_back();
    op.process = std::ssize(history.operations);
    op.function = function;
    op.key = function == Function::kTxn ? "" : "x";
    op.arguments = std::move(arguments);
    op.results = std::move(results);
    op.outcome = outcome;
    op.returned_at = op.process * 1'000'000'000;
    op.invoked_at = op.returned_at - 1'000;
    op.set_server("n1");
    return *this;
  }
  Sequence& is_final_at(const char* server) {
    history.operations.back().set_server(server);
    history.operations.back().set_note(kFinalRead);
    return *this;
  }
  Sequence& ends_with(const Value& first, const Value& second) {
    add(Function::kRead, {}, {first}).is_final_at("n1");
    return add(Function::kRead, {}, {second}).is_final_at("n2");
  }
  std::string sentence(const CheckOptions& options = {}) const {
    const CheckResult result = check_history(history, options);
    return result.finding() == nullptr ? "valid" : result.finding()->sentence;
  }
  std::string anomalies() const { return count_anomalies(check_history(history).reports); }

  History history;
};

using Items = Value::List;

Sequence three_writes(const char* model, Function function) {
  return Sequence(model).add(function, {1}).add(function, {2}).add(function, {3});
}

TEST(Ending, OnlyTheStrictQueueForbidsASecondDelivery) {
  Sequence twice("queue");
  twice.add(Function::kEnqueue, {1})
      .add(Function::kDequeue, {}, {1})
      .add(Function::kDequeue, {}, {1});
  EXPECT_NE(twice.sentence(), "valid");
  for (const char* const level : {"total-queue", "at-least-once"}) {
    EXPECT_EQ(twice.sentence({.level = level}), "valid");
    EXPECT_NE(Sequence(twice).add(Function::kDequeue, {}, {2}).sentence({.level = level}), "valid");
  }
}

TEST(Ending, AnUnknownDequeueExplainsAnElementExceptForJepsen) {
  Sequence gone("queue");
  gone.add(Function::kEnqueue, {1}).add(Function::kDequeue, {}, {}, Outcome::kUnknown);
  gone.add(Function::kDequeue, {}, {Value()}).is_final_at("n1");
  EXPECT_EQ(gone.sentence({.level = "at-least-once"}), "valid");
  EXPECT_EQ(judge_ending(gone.history, "queue").unaccounted.size(), 1U);
  EXPECT_EQ(check_history(gone.history, {.level = "total-queue"}).verdict, Verdict::kInvalid);
}

TEST(Ending, TellsLostFromStaleAndDiverged) {
  const auto judge = [](const Items& first, const Items& second) {
    return three_writes("set", Function::kAdd).ends_with(first, second).sentence();
  };
  EXPECT_EQ(judge({1, 2, 3}, {3, 2, 1}), "valid");
  EXPECT_EQ(
      judge({3}, {3}),
      "2 of 3 acknowledged adds were lost, all at n1 between 1.000 s and 2.000 s, first add(x, 1)");
  EXPECT_EQ(
      judge({1, 2, 3}, {1}),
      "a node stays stale: n2 lacks 2 of 3 acknowledged adds, from 2.000 s on, first add(x, 2)");
  EXPECT_EQ(
      judge({1, 3}, {1, 2, 3}),
      "the nodes have diverged: n1 lacks 1 of 3 acknowledged adds, from 2.000 s on: add(x, 2)");
}

TEST(Ending, AnUnansweredWriteMayBeAnywhereButAtAllServersAlike) {
  Sequence set("set");
  set.add(Function::kAdd, {1}, {}, Outcome::kUnknown);
  EXPECT_EQ(Sequence(set).ends_with(Items(), Items()).sentence(), "valid");
  EXPECT_EQ(set.ends_with(Items{1}, Items()).anomalies(), "1 divergence");
  Sequence cell("cas-register");
  cell.add(Function::kWrite, {1}, {}, Outcome::kUnknown).add(Function::kWrite, {2});
  EXPECT_EQ(cell.ends_with(1, 1).sentence(), "valid");
}

TEST(Ending, ALossCountsAtLevelsWithoutRealTime) {
  const Value append = Items{"append", "x", 1};
  const Value read = Items{"r", "x", Value()};
  Sequence lists("list-append");
  lists.add(Function::kTxn, {append}, {append})
      .add(Function::kTxn, {read}, {read})
      .is_final_at("n1");
  CheckOptions options;
  options.level = "serializable";
  EXPECT_EQ(lists.sentence(options),
            "1 of 1 acknowledged transaction was lost, at n1 at 1.000 s: txn(append(x, 1))");
  options.params.durable = false;
  EXPECT_EQ(lists.sentence(options), "valid");
  EXPECT_EQ(
      judge_ending(three_writes("", Function::kWrite).ends_with(1, 1).history, "register").lost,
      (std::vector<std::uint64_t>{1, 2}));
}

TEST(Ending, SumsShowALoss) {
  EXPECT_EQ(three_writes("counter", Function::kAdd).ends_with(4, 4).sentence(),
            "acknowledged adds were lost: key x ends with 4, but must have at least 6");
  EXPECT_EQ(three_writes("counter", Function::kAdd).ends_with(4, 3).sentence(),
            "the nodes have diverged: n1 has 4 in key x, and n2 has 3");
  const Value balances = Items{Items{1, 9}, Items{2, 9}};
  for (const Outcome outcome : {Outcome::kOk, Outcome::kUnknown}) {
    Sequence bank("bank");
    bank.add(Function::kRead, {}, {balances}).add(Function::kTransfer, {1, 2, 3}, {}, outcome);
    EXPECT_EQ(bank.ends_with(balances, balances).anomalies(),
              outcome == Outcome::kOk ? "1 out-of-bounds" : "");
  }
}

TEST(Ending, AnUnansweredDequeueExplainsOneElement) {
  Sequence queue = three_writes("queue", Function::kEnqueue);
  queue.add(Function::kDequeue, {}, {}, Outcome::kUnknown).add(Function::kDequeue, {}, {2});
  queue.add(Function::kDequeue, {}, {Value()}).is_final_at("n1");
  EXPECT_TRUE(queue.sentence().starts_with("at least 1 of 3 acknowledged enqueues was lost"));
  EXPECT_EQ(queue.add(Function::kDequeue, {}, {3}).sentence(), "valid");
}

// After send(7) = 0 and send(8) = 5. Each poll begins at offset 0.
std::string anomalies_of_polls(const std::vector<std::vector<std::pair<int, int>>>& polls) {
  Sequence log("log");
  log.add(Function::kSend, {7}, {0}).add(Function::kSend, {8}, {5});
  log.add(Function::kSend, {9}, {}, Outcome::kUnknown)
      .add(Function::kSend, {6}, {}, Outcome::kFail);
  for (const auto& poll : polls) {
    Items records;
    for (const auto& [offset, value] : poll) records.emplace_back(Items{offset, value});
    log.add(Function::kPoll, {0}, {Value(records)});
  }
  return log.anomalies();
}

TEST(Log, NamesEachAnomaly) {
  EXPECT_EQ(anomalies_of_polls({{}, {{0, 7}}, {{0, 7}, {5, 8}, {6, 9}}}), "");
  EXPECT_EQ(anomalies_of_polls({{}, {{5, 8}}}), "1 lost-element");
  EXPECT_EQ(anomalies_of_polls({{{5, 8}}, {{0, 7}}}), "1 skipped-offset");
  EXPECT_EQ(anomalies_of_polls({{{0, 7}, {1, 7}}}), "1 duplicate");
  EXPECT_EQ(anomalies_of_polls({{{5, 8}, {0, 7}}}), "1 reordered-element");
  EXPECT_EQ(anomalies_of_polls({{{0, 7}, {5, 9}}}), "1 reused-offset");
  EXPECT_EQ(anomalies_of_polls({{{0, 7}, {1, 6}}}), "1 unexpected-element");
  EXPECT_EQ(
      Sequence("log").add(Function::kSend, {7}, {5}).add(Function::kSend, {8}, {4}).anomalies(),
      "1 reordered-element");
}

}  // namespace
}  // namespace plumbline::checker
