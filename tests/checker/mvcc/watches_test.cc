// The guarantees of watches, each with histories that keep and that break it
// (checker/mvcc/watches.h).

#include "checker/mvcc/watches.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "checker/mvcc/mvcc.h"
#include "tests/checker/mvcc/mvcc_builder.h"

namespace plumbline::checker::mvcc {
namespace {

using B = StoreBuilder;

// Revision 2 puts a = 1, revision 3 puts b = 2, revision 4 puts a = 3, revision 5 deletes a.
B watched_store() {
  B h;
  h.put_ok(1, "a", 1, 10, 2);
  h.put_ok(1, "b", 2, 20, 3);
  h.put_ok(1, "a", 3, 30, 4);
  h.request(1, erase("a"), 40).ok(45, {list_of({"delete", 1, Value(Value::List{})})}).revision(5);
  return h;
}
Value put2() { return B::put_event(kv("a", 1, 2, 2, 1)); }
Value put3() { return B::put_event(kv("b", 2, 3, 3, 1)); }
Value put4() { return B::put_event(kv("a", 3, 2, 4, 2)); }
Value delete5() { return B::delete_event("a", 5); }

struct Row {
  const char* property;
  const char* topic;
  std::vector<Value> options;
  std::vector<Value> good;
  std::vector<Value> bad;
  const char* sentence;
};

// What a watch tells by itself.
std::vector<Row> rows_of_one_watch() {
  const Value from2 = option("start", 2);
  return {
      {"watch-filter",
       "watch-filter",
       {from2, option("filter", "delete")},
       {B::told(60, 2, {put2()}), B::told(61, 3, {put3()}), B::told(62, 4, {put4()})},
       {B::told(60, 2, {put2()}), B::told(61, 3, {put3()}), B::told(62, 4, {put4()}),
        B::told(63, 5, {delete5()})},
       "watch([a, z)) by c2 reported the delete of \"a\" at revision 5, which its request "
       "excludes; delete(a) by c1 made revision 5"},
      {"watch-ordered",
       "watch-reorder",
       {from2},
       {B::told(60, 2, {put2()}), B::told(61, 3, {put3()})},
       {B::told(60, 3, {put3()}), B::told(61, 2, {put2()})},
       "watch([a, z)) by c2 reported the put of \"a\" at revision 2 after a change at revision 3; "
       "put(a, 1) by c1 made revision 2"},
      {"watch-unique",
       "watch-duplicate",
       {from2},
       {B::told(60, 2, {put2()}), B::told(61, 3, {put3()})},
       {B::told(60, 2, {put2()}), B::told(61, 2, {put2()})},
       "watch([a, z)) by c2 reported the put of \"a\" at revision 2 twice; put(a, 1) by c1 made "
       "revision 2"},
      {"watch-bookmarkable",
       "watch-progress",
       {from2},
       {B::told(60, 2, {put2()}), B::word("progress", 61, 2), B::told(62, 3, {put3()})},
       {B::told(60, 2, {put2()}), B::word("progress", 61, 3), B::told(62, 3, {put3()})},
       "watch([a, z)) by c2 reported the put of \"b\" at revision 3 after it had reported that "
       "everything up to revision 3 was complete; put(b, 2) by c1 made revision 3"},
  };
}

// What it tells of the store.
std::vector<Row> rows_of_the_store() {
  const Value from2 = option("start", 2);
  return {
      {"watch-resumable",
       "watch-gap",
       {from2},
       {B::told(60, 2, {put2()})},
       {B::told(60, 3, {put3()})},
       "watch([a, z)) by c2 started at revision 2, began with the put of \"b\" at revision 3 and "
       "left out the put of \"a\" at revision 2; put(a, 1) by c1 made revision 2"},
      {"watch-is-create",
       "watch-is-create",
       {from2},
       {B::told(60, 2, {put2()})},
       {B::told(60, 2, {B::put_event(kv("a", 1, 2, 2, 2))})},
       "watch([a, z)) by c2 reported the put of \"a\" at revision 2, but version 2 contradicts its "
       "creation at revision 2; put(a, 1) by c1 made revision 2"},
      {"watch-reliable",
       "watch-gap",
       {from2},
       {B::told(60, 2, {put2()}), B::told(61, 3, {put3()}), B::told(62, 4, {put4()})},
       {B::told(60, 2, {put2()}), B::told(62, 4, {put4()})},
       "watch([a, z)) by c2 did not report the put of \"b\" at revision 3, but reported the put of "
       "\"a\" at revision 4; put(b, 2) by c1 made revision 3"},
      {"watch-reliable",
       "watch-wrong-event",
       {from2},
       {B::told(60, 2, {put2()})},
       {B::told(60, 2, {B::put_event(kv("a", 9, 2, 2, 1))})},
       "watch([a, z)) by c2 reported \"a\" = 9 of revision 2 instead of \"a\" = 1 of revision 2; "
       "put(a, 1) by c1 made revision 2"},
      {"watch-reliable",
       "watch-gap",
       {from2},
       {B::told(60, 2, {put2()}), B::word("progress", 61, 2)},
       {B::told(60, 2, {put2()}), B::word("progress", 61, 3)},
       "watch([a, z)) by c2 reported everything up to revision 3, but not the put of \"b\" at "
       "revision 3; put(b, 2) by c1 made revision 3"},
  };
}

std::vector<Row> more_rows_of_the_store() {
  const Value from2 = option("start", 2);
  return {
      {"watch-previous-value",
       "watch-previous",
       {option("start", 4), option("prev_kv", true)},
       {B::told(60, 4, {B::put_event(kv("a", 3, 2, 4, 2), kv("a", 1, 2, 2, 1))})},
       {B::told(60, 4, {B::put_event(kv("a", 3, 2, 4, 2), kv("a", 2, 2, 2, 1))})},
       "watch([a, z)) by c2 reported the put of \"a\" at revision 4 with \"a\" = 2 of revision 2 "
       "as the previous state instead of \"a\" = 1 of revision 2; put(a, 3) by c1 made revision 4"},
      {"watch-real-time",
       "watch-real-time",
       {from2},
       {B::told(12, 2, {put2()})},
       {B::told(9, 2, {put2()})},
       "watch([a, z)) by c2 reported the put of \"a\" at revision 2 at 0.009 s, although that "
       "change was called only at 0.010 s; put(a, 1) by c1 made revision 2"},
      {"watch-start",
       "watch-before-start",
       {option("start", 4)},
       {B::told(60, 4, {put4()})},
       {B::told(59, 3, {put3()}), B::told(60, 4, {put4()})},
       "watch([a, z)) by c2 reported the put of \"b\" at revision 3, although it started at "
       "revision 4; put(b, 2) by c1 made revision 3"},
      {"watch-fragments",
       "watch-fragment",
       {from2, option("fragment", true)},
       {B::told(60, 2, {put2()}, true), B::told(61, 3, {put3()})},
       {B::told(60, 3, {put3()}, true), B::told(61, 2, {put2()})},
       "watch([a, z)) by c2 received a fragment that announced more of revision 3, but an older "
       "change followed; put(b, 2) by c1 made revision 3"},
      {"watch-compacted",
       "watch-false-compacted",
       {from2},
       {B::told(60, 2, {put2()})},
       {B::told(60, 2, {put2()}), B::word("compacted", 62, 4)},
       "watch([a, z)) by c2 waited for revision 3 and received the answer that all revisions below "
       "revision 4 are compacted, although no client had called such a compaction"},
  };
}

// Two changes of unknown outcome could have made revision 3. The previous value of an event tells
// which of them has not.
TEST(Watches, APreviousValueTellsWhichUnknownChangeHappened) {
  for (const auto& previous : {kv("a", 1, 2, 2, 1), kv("a", 9, 2, 3, 2)}) {
    B h;
    h.put_ok(1, "a", 1, 10, 2);
    h.request(3, put("a", 9), 12).unknown(20);
    h.request(4, put("b", 8), 12).unknown(20);
    h.request(1, erase("a"), 40).ok(45, {list_of({"delete", 1, Value(Value::List{})})}).revision(4);
    h.watch(2, "a", "z", {option("start", 4), option("prev_kv", true)}, 50, 90,
            {B::told(60, 4, {B::delete_event("a", 4, previous)})});
    const Report report = report_of(h, "watch-previous-value");
    EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
  }
}

TEST(Watches, ADeleteTellsWhichUnknownChangeHappened) {
  B h;
  h.put_ok(1, "a", 1, 10, 2);
  h.request(3, put("b", 8), 12).unknown(20);
  h.request(4, put("c", 9), 12).unknown(20);
  h.request(1, erase("a", "z"), 40)
      .ok(45, {list_of({"delete", 2, Value(Value::List{})})})
      .revision(4);
  h.watch(2, "a", "z", {option("start", 4)}, 50, 90,
          {B::told(60, 4, {B::delete_event("a", 4), B::delete_event("c", 4)})});
  const Report report = report_of(h, "watch-reliable");
  EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
}

// The unknown put of revision 3 is only found if the watch is believed.
TEST(Watches, ADeleteAndAPutTellWhichUnknownTransactionHappened) {
  for (const auto& [deleted, added] : {std::pair("a", "b"), std::pair("b", "a")}) {
    B h;
    h.put_ok(1, deleted, 1, 10, 2);
    h.request(3, put("c", 7), 16).unknown(20);
    h.request(4, put("c", 8), 17).unknown(20);
    h.request(5, txn({}, {erase(deleted), put(added, 9)}, {}), 18).unknown(20);
    h.put_ok(1, "d", 1, 40, 5);
    h.watch(2, "a", "z", {option("start", 3)}, 50, 90,
            {B::told(60, 3, {B::put_event(kv("c", 7, 3, 3, 1))}),
             B::told(61, 4, {B::delete_event(deleted, 4), B::put_event(kv(added, 9, 4, 4, 1))})});
    const Report report = report_of(h, "watch-reliable");
    EXPECT_EQ(report.verdict, Verdict::kValid) << report.sentence;
  }
}

TEST(Watches, EachGuaranteeIsKeptAndBroken) {
  std::vector<Row> rows = rows_of_one_watch();
  for (auto* more : {rows_of_the_store, more_rows_of_the_store}) {
    for (Row& row : more()) rows.push_back(std::move(row));
  }
  for (const Row& row : rows) {
    B good = watched_store();
    good.watch(2, "a", "z", row.options, 50, 90, row.good);
    EXPECT_EQ(report_of(good, row.property).verdict, Verdict::kValid)
        << row.property << ": " << report_of(good, row.property).sentence;

    B bad = watched_store();
    bad.watch(2, "a", "z", row.options, 50, 90, row.bad);
    const Report report = report_of(bad, row.property);
    EXPECT_EQ(report.verdict, Verdict::kInvalid) << row.property;
    EXPECT_EQ(report.topic, row.topic);
    EXPECT_EQ(report.sentence, row.sentence);
    ASSERT_FALSE(report.witness.empty());
    EXPECT_EQ(report.witness.back(), 4U);
  }
}

TEST(Watches, ARevisionIsNotSplitUnlessItIsInFragments) {
  const auto history = [](bool fragment) {
    B h;
    h.request(1, txn({}, {put("a", 1), put("b", 2)}, {}), 10)
        .ok(15, {list_of({"txn", true,
                          list_of({list_of({"put", Value()}), list_of({"put", Value()})})})})
        .revision(2);
    std::vector<Value> options = {option("start", 2)};
    if (fragment) options.push_back(option("fragment", true));
    h.watch(
        2, "a", "z", options, 20, 50,
        {B::told(30, 2, {put2()}, fragment), B::told(31, 2, {B::put_event(kv("b", 2, 2, 2, 1))})});
    return h;
  };
  EXPECT_EQ(report_of(history(true), "watch-atomic").verdict, Verdict::kValid);
  EXPECT_EQ(report_of(history(true), "watch-reliable").verdict, Verdict::kValid);
  const Report split = report_of(history(false), "watch-atomic");
  EXPECT_EQ(split.topic, "watch-split");
  EXPECT_EQ(split.sentence,
            "watch([a, z)) by c2 reported the changes of revision 2 in two responses that are not "
            "marked as fragments; txn(put(a, 1), put(b, 2)) by c1 made revision 2");
}

TEST(Watches, ACompactedStartIsRefusedWithTheRevision) {
  B good = watched_store();
  good.call(3, Function::kCompact, "", {4}, 50).ok(55).revision(5);
  good.watch(2, "a", "z", {option("start", 2)}, 60, 90, {B::word("compacted", 62, 4)});
  EXPECT_EQ(report_of(good, "watch-compacted").verdict, Verdict::kValid);

  B at_the_edge = watched_store();  // The event at the revision compacted to can still be watched.
  at_the_edge.call(3, Function::kCompact, "", {4}, 50).ok(55).revision(5);
  at_the_edge.watch(2, "a", "z", {option("start", 4)}, 60, 90, {B::told(62, 4, {put4()})});
  EXPECT_EQ(report_of(at_the_edge, "watch-compacted").verdict, Verdict::kValid);

  B served = watched_store();
  served.call(3, Function::kCompact, "", {4}, 50).ok(55).revision(5);
  served.watch(2, "a", "z", {option("start", 2)}, 60, 90, {B::told(62, 4, {put4()})});
  const Report report = report_of(served, "watch-compacted");
  EXPECT_EQ(report.topic, "watch-below-compaction");
  EXPECT_EQ(report.witness, (std::vector<std::uint64_t>{4, 5}));
}

TEST(Watches, OnlyACompactionOfThePreviousStateExcusesItsAbsence) {
  for (const std::int64_t compacted : {2, 3}) {
    B h;
    h.put_ok(1, "a", 1, 10, 2);
    h.put_ok(1, "a", 2, 20, 3);
    h.call(1, Function::kCompact, "", {compacted}, 30).ok(35).revision(3);
    h.watch(2, "a", "", {option("start", 3), option("prev_kv", true)}, 40, 90,
            {B::told(50, 3, {B::put_event(kv("a", 2, 2, 3, 2))})});
    EXPECT_EQ(report_of(h, "watch-previous-value").verdict,
              compacted == 3 ? Verdict::kValid : Verdict::kInvalid);
  }
}

TEST(Watches, CatchUpWhenNothingDisturbs) {
  B lags = watched_store();
  lags.watch(2, "a", "z", {option("start", 2)}, 50, 900, {B::told(60, 2, {put2()})});
  MvccOptions options;
  options.quiet_from = 100 * B::kMs;
  options.catch_up_ns = 500 * B::kMs;
  EXPECT_EQ(report_of(lags, "watch-catches-up", options).topic, "watch-lags");
  options.catch_up_ns = 900 * B::kMs;
  EXPECT_EQ(report_of(lags, "watch-catches-up", options).verdict, Verdict::kValid);
}

TEST(Watches, ALateWatchHasTheSameTimeToCatchUp) {
  for (const int began : {300, 600}) {
    B h = watched_store();
    h.watch(2, "a", "z", {option("start", 2)}, began, 900, {});
    MvccOptions options;
    options.quiet_from = 100 * B::kMs;
    options.catch_up_ns = 500 * B::kMs;
    EXPECT_EQ(report_of(h, "watch-catches-up", options).verdict,
              began == 300 ? Verdict::kInvalid : Verdict::kValid);
  }
}

TEST(Watches, WithoutAReplayTheirResponsesStillSpeak) {
  B h = watched_store();
  h.put_ok(1, "c", 7, 50, 5);  // Revision 5 twice: nothing can be replayed.
  h.watch(2, "a", "z", {option("start", 2)}, 60, 90,
          {B::told(62, 3, {put3()}), B::told(63, 2, {put2()})});
  EXPECT_EQ(report_of(h, "mvcc-replay").verdict, Verdict::kUnknown);
  EXPECT_EQ(report_of(h, "watch-ordered").verdict, Verdict::kInvalid);
  EXPECT_EQ(report_of(h, "watch-reliable").verdict, Verdict::kValid);
}

}  // namespace
}  // namespace plumbline::checker::mvcc
