#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/formats/micro.h"
#include "checker/history/text.h"

namespace plumbline::checker {
namespace {

void expect_texts(const std::vector<std::pair<std::string, std::string>>& cases) {
  for (const auto& [micro, text] : cases) {
    const auto history = parse_micro("c1 " + micro);
    ASSERT_TRUE(history.ok()) << history.problem().text();
    const Operation& op = history.value().operations[0];
    EXPECT_EQ(call_text(op) + " -> " + answer_text(op), text);
  }
}

TEST(OperationText, NamesKeysAndArgumentsWhereNumbersWouldBeAmbiguous) {
  expect_texts({
      {"w(1)", "write(1) -> ok"},
      {"cas(x 1 2)->false", "cas(x, 1, 2) -> false"},
      {"transfer(0 1 10)", "transfer(10 from account 0 to 1) -> ok"},
      {"ax1 ry12", "txn(append(x, 1), read(y) = [1, 2]) -> ok"},
      {"txn([r 10 nil] [w 10 1]) unknown", "txn(read(key 10), write(key 10, 1)) -> unknown"},
      {"state(k)->[copies [n1 n2] [[n1 5]]]", "state(k) -> copies {n1: 5}, owners n1, n2"},
      {"state()->[state 1 7]", "state() -> 7 of revision 1"},
  });
}

TEST(OperationText, ShowsRequestsOfAnMvccStoreWithoutTheirTrees) {
  expect_texts({
      {"kv([put a 1 [lease 7]])->[put nil] @2", "put(a, 1, lease 7) -> ok, at revision 2"},
      {"kv([put a 2 [prev_kv true]])->[put [a 1 2 2 1 0]]", "put(a, 2, prev_kv) -> replaced 1"},
      {"kv([range a nil])->[range [] 0 false]", "range(a) -> no key"},
      {"kv([range a c [limit 1]])->[range [[a 1 2 2 1 0]] 2 true]",
       "range([a, c), limit 1) -> {a: 1}, count 2"},
      {"kv([range a nil [revision 2]])->[error compacted]",
       "range(a, at revision 2) -> error compacted"},
      {"kv([delete a b])->[delete 2 []]", "delete(prefix a) -> 2 deleted"},
      {R"(kv([txn [[mod "=" a 3]] [[put a 2]] [[range a nil]]])->[txn false [[range [] 0 false]]])",
       "txn(if mod(a) = 3 then put(a, 2) else range(a)) -> compare failed (no key)"},
      {"compact(5)", "compact(revision 5) -> ok"},
      {"lease-grant(0 5)->7 5", "lease-grant(ttl 5 s) -> lease 7, ttl 5 s"},
      {"lease-keep-alive(7)->0", "lease-keep-alive(7) -> no such lease"},
      {"lease-revoke(7)->[error lease-not-found]", "lease-revoke(7) -> error lease-not-found"},
      {"watch([watch a nil [start 2]])->[created 1 1] [events 2 3 [[delete [a 3] nil]]]",
       "watch(a, from revision 2) -> created at revision 1; delete(a) at revision 3"},
  });
}

TEST(OperationText, MalformedRequestIsShownAsItIs) {
  Operation op;
  op.function = Function::kKv;
  op.arguments = {5};
  EXPECT_EQ(call_text(op), "kv(5)");
}

}  // namespace
}  // namespace plumbline::checker
