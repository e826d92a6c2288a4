#include "scenarios/subjects/maelstrom/protocol.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "reports/campaign/traffic.h"
#include "scenarios/subjects/maelstrom/checks.h"
#include "scenarios/subjects/maelstrom/failure.h"
#include "scenarios/subjects/maelstrom/requests.h"
#include "scenarios/subjects/maelstrom/setup.h"

namespace plumbline::programs {
namespace {

using checker::Function;
using checker::Outcome;
using checker::Value;
using testing::HasSubstr;

Result<checker::Operation> answered(const char* workload, Function function,
                                    const Value::List& arguments, const std::string& body) {
  checker::Operation call;
  call.function = function;
  call.key = "1";
  call.arguments = arguments;
  return read_answer(workload_named(workload), call, reports::parsed(body));
}

TEST(Protocol, LongIntegersPassUnchanged) {
  const std::string line =
      R"({"src":"a","dest":"b","body":{"x":[-340282366920938463463374607431768211455,)"
      R"(9223372036854775808,"\"99999999999999999999"]}})";
  EXPECT_EQ(line_of(std::get<Message>(*parse_line(line + "\r"))), line);
}

TEST(Protocol, BadLinesAreNamed) {
  const auto refusal = [](const std::string& line) { return parse_line(line).error().detail; };
  EXPECT_THAT(refusal("\x1b[1mhi"), HasSubstr("no JSON object (\\x1b[1mhi)"));
  EXPECT_THAT(refusal(std::string(100'000, '[')), HasSubstr("nested too deeply"));
  EXPECT_THAT(refusal(R"({"src":null,"dest":"c1","body":{}})"), HasSubstr("incomplete message"));
  EXPECT_THAT(refusal(R"({"done":true,"wake_ns":1.5})"), HasSubstr("must be integers"));
}

TEST(Answers, OnlyDefiniteErrorsAreFailures) {
  const auto outcome = [](int code) {
    return answered("lin-kv", Function::kWrite, {1}, text_of({{"type", "error"}, {"code", code}}))
        ->outcome;
  };
  for (const int code : {1, 10, 11, 12, 14, 20, 21, 22, 30})
    EXPECT_EQ(outcome(code), Outcome::kFail);
  for (const int code : {0, 2, 13, 1'000}) EXPECT_EQ(outcome(code), Outcome::kUnknown);
}

TEST(Answers, MissingKeyIsAnAnswerOnlyInLinKv) {
  const std::string missing = R"({"type":"error","code":20})";
  EXPECT_TRUE(answered("lin-kv", Function::kRead, {}, missing)->results[0].is_nil());
  EXPECT_EQ(answered("lin-kv", Function::kCas, {1, 2}, missing)->results[0], Value(false));
  EXPECT_EQ(answered("g-counter", Function::kRead, {}, missing)->outcome, Outcome::kFail);
}

TEST(Answers, TransactionWithOtherStepsIsRefused) {
  const auto fits = [](const std::string& txn) {
    return answered("txn-list-append", Function::kTxn, {Value(Value::List{"r", 1, {}})},
                    R"({"type":"txn_ok","txn":)" + txn + "}")
        .ok();
  };
  for (const char* txn : {R"([["r",1,null]])", R"([["r",1,[]]])", R"([["r",1,[4]]])"})
    EXPECT_TRUE(fits(txn)) << txn;
  for (const char* txn :
       {"[]", "[7]", R"([["r","1",null]])", R"([["r",1,4]])", R"([["r",1,["4"]]])"})
    EXPECT_FALSE(fits(txn)) << txn;
}

TEST(Checks, CommittedOffsetMayPassOnlyPolledMessages) {
  checker::History history;
  history.operations = {
      *answered("kafka", Function::kSend, {7}, R"({"type":"send_ok","offset":5})")};
  const auto passes_over = [&history](std::int64_t committed) {
    checker::History listed = history;
    checker::Operation& list = listed.operations.emplace_back();
    list.set_own_name("list_committed_offsets");
    list.outcome = Outcome::kOk;
    list.results = {Value(Value::List{"1", committed})};
    return checker::check_committed_offsets(listed).has_value();
  };
  EXPECT_FALSE(passes_over(5));
  EXPECT_TRUE(passes_over(6));
  history.operations.push_back(
      *answered("kafka", Function::kPoll, {0}, R"({"type":"poll_ok","msgs":{"1":[[5,7]]}})"));
  EXPECT_FALSE(passes_over(6));
}

TEST(Setup, TopologiesHaveTheirShapes) {
  const auto neighbours_of_n1 = [](const char* topology) {
    scenarios::Scenario scenario;
    scenario.cluster.nodes = 5;
    scenario.workloads = {{.kind = "broadcast"}};
    scenario.program = {.topology = topology};
    return text_of(setup_requests(scenario, 1).back().body["topology"]["n1"]);
  };
  EXPECT_EQ(neighbours_of_n1("grid"), R"(["n0","n2","n4"])");
  EXPECT_EQ(neighbours_of_n1("line"), R"(["n0","n2"])");
  EXPECT_EQ(neighbours_of_n1("tree2"), R"(["n0","n3","n4"])");
  EXPECT_EQ(neighbours_of_n1("tree4"), R"(["n0"])");
}

TEST(Failures, ExitIsGroupedByTheErrorOfEachRuntime) {
  const auto group = [](const char* log) { return failure_of("n0", {"exit", ""}, log).property; };
  EXPECT_EQ(group("Traceback:\n  raise ValueError(x)\nKeyError: 17\n"), "exit KeyError");
  EXPECT_EQ(group("panic: nil map\n\ngoroutine 1:\n\tmain.go:7\n"), "exit panic-nil-map");
  EXPECT_EQ(group("TypeError: no x\n    at f (a.js)\n\nNode.js v20\n"), "exit TypeError-no-x");
}

TEST(Traffic, SeedsAddUp) {
  reports::Traffic traffic;
  traffic.add(reports::parsed(R"({"ops":1,"messages":{"a":1},"latencies_us":{"f":[9000]}})"));
  traffic.add(reports::parsed(R"({"ops":3,"messages":{"a":9},"latencies_us":{"f":[100,200,""]}})"));
  EXPECT_EQ(traffic.text(),
            "messages for each operation: 2.5 a\n"
            "f latency: median 0.2 ms, p99 9.0 ms, max 9.0 ms\n");
}

}  // namespace
}  // namespace plumbline::programs
