#include "checker/lost_write.h"

#include <gtest/gtest.h>

#include <string>

#include "checker/formats/micro.h"
#include "checker/verdict/loss.h"
#include "tests/checker/support/mvcc_history.h"

namespace plumbline::checker {
namespace {

CheckResult check_micro(const std::string& text, const CheckOptions& options = {}) {
  const Result<History> history = parse_micro(text);
  EXPECT_TRUE(history) << text << ": " << history.problem().text();
  return history ? check_history(history.value(), options) : CheckResult();
}

bool is_called_lost(const std::string& text, const CheckOptions& options = {}) {
  const CheckResult result = check_micro(text, options);
  EXPECT_EQ(result.verdict, Verdict::kInvalid) << text;
  return result.finding() != nullptr && result.finding()->sentence.starts_with(kLossHeadline);
}

const std::string kPutOfA = "c1 kv([put a 1]) -> [put nil] @2;";
const std::string kEmptyRangeOfA = "c1 kv([range a nil]) -> [range [] 0 false] @1;";

TEST(LostWrite, IsNamedInEachModel) {
  const std::string linear = "linearizable";
  EXPECT_TRUE(is_called_lost("c1 w(x 1); c2 r(x)->nil"));
  EXPECT_TRUE(is_called_lost("c1 w(x 1); c1 w(x 2); c2 r(x)->1; c1 r(x)->1"));
  EXPECT_TRUE(is_called_lost("c1 append(x 1); c1 append(x 2); c2 get(x)->[2]"));
  EXPECT_TRUE(is_called_lost("c1 put(x a); c1 append(x b); c1 append(x c); c2 get(x)->ac",
                             {.model = "key-value"}));
  EXPECT_TRUE(is_called_lost("c1 w(x 1); c2 r(x)->1; c2 r(x)->nil; c1 w(x 2)"));
  EXPECT_TRUE(is_called_lost("c1 ax1; c1 ax2; c2 rx2"));
  EXPECT_TRUE(is_called_lost("c1 wx1; c2 rx_", {.model = "rw-register"}));
  EXPECT_TRUE(is_called_lost("c1 wx1; c2 rx_", {.model = "multi-register"}));
  EXPECT_TRUE(is_called_lost("c1 add(1); c2 r()->[]", {.model = "set", .level = linear}));
  EXPECT_TRUE(is_called_lost("c1 enq(1); c2 deq()->nil", {.model = "queue", .level = linear}));
  EXPECT_TRUE(is_called_lost("c1 add(1); c1 add(2); c2 r()->2", {.model = "counter"}));
  EXPECT_TRUE(is_called_lost(kPutOfA + kEmptyRangeOfA));
}

TEST(LostWrite, IsNamedWhenAnEmptyServerUsesRevisionsAgain) {
  const std::string put_b = "c1 kv([put b 2]) -> [put nil] @2;";
  EXPECT_TRUE(
      is_called_lost(kPutOfA + put_b + "c1 kv([range a z]) -> [range [[b 2 2 2 1 0]] 1 false] @2"));
  EXPECT_TRUE(is_called_lost(kPutOfA + "c2 kv([delete a nil]) unknown;" + kEmptyRangeOfA + put_b));
  EXPECT_TRUE(is_called_lost(kPutOfA + "c1 kv([put a 2]) -> [put nil] @2;" +
                             "c1 kv([range a nil]) -> [range [[a 2 2 2 1 0]] 1 false] @2"));
  EXPECT_FALSE(is_called_lost(kPutOfA + put_b));
}

TEST(LostWrite, IsNotClaimedOfAStaleRead) {
  for (const char* text :
       {"c1 w(x 1); c1 w(x 2); c2 r(x)->1", "c1 w(x 1); c2 r(x)->nil; c2 r(x)->1",
        "c1 append(x 1); c1 append(x 2); c2 get(x)->[1]; c2 get(x)->[1 2]",
        "c1 ax1; c1 ax2; c2 rx1; c2 rx12",
        "c1 w(x 1); c2 r(x)->nil; c1 w(x 2); c2 r(x)->nil; c2 r(x)->2"}) {
    EXPECT_FALSE(is_called_lost(text)) << text;
    for (const Report& report : check_micro(text).reports) {
      EXPECT_EQ((report.topic + report.sentence).find("lost"), std::string::npos) << text;
    }
  }
  EXPECT_FALSE(is_called_lost("c1 w(x 1); c2 r(x)->nil; c1 w(x 2); c2 r(x)->2"));
  EXPECT_FALSE(is_called_lost("c1 wx1; c2 rx_; c2 ry7", {.level = "serializable"}));
}

TEST(LostWrite, DataThatMayHaveBeenDeletedIsNeitherLostNorCorrect) {
  for (const std::string& before :
       {kPutOfA + "c2 kv([delete a z]) unknown;",
        std::string("c1 lease-grant(7 1) -> 7 1; c1 kv([put a 1 [lease 7]]) -> [put nil] @2;")}) {
    EXPECT_FALSE(is_called_lost(before + kEmptyRangeOfA));
    for (const Report& report : check_micro(before + kEmptyRangeOfA).reports) {
      EXPECT_NE(report.topic, "revisions-lie");
      EXPECT_NE(report.property, "lease-not-for-ever");
    }
  }
}

TEST(LostWrite, APutThatKeepsItsLeaseEndsWithIt) {
  EXPECT_FALSE(
      is_called_lost("c1 lease-grant(7 1) -> 7 1; c1 kv([put a 1 [lease 7]]) -> [put nil] @2;"
                     "c1 kv([put a 2 [ignore_lease true]]) -> [put nil] @3;" +
                     kEmptyRangeOfA));
}

TEST(LostWrite, AGrantDoesNotUseARevisionAgain) {
  EXPECT_FALSE(is_called_lost(kPutOfA + kEmptyRangeOfA + "c1 lease-grant(7 1) -> 7 1 @2;"));
}

TEST(LostWrite, IsNeverFoundInTheHistoryOfACorrectStore) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Dice dice(seed);
    const History history = mvcc::mvcc_history({}, dice);
    CheckResult result{.verdict = Verdict::kInvalid};
    name_lost_write(result, history, subject_of(history, {}).value(), {});
    ASSERT_TRUE(result.reports.empty()) << seed << ": " << result.reports[0].sentence;
  }
}

TEST(CheckHistory, AnswersThatTheModelLeavesOutDoNotCount) {
  for (const char* model : {"list-append", "queue", "unique-ids", "long-fork"}) {
    EXPECT_EQ(check_micro("c1 w(x 1); c2 r(x)->5", {.model = model}).verdict, Verdict::kUnknown);
  }
}

TEST(CheckHistory, WithoutAnAnswerNoModelAndNoLevelIsValid) {
  for (const char* text : {"c1 w(x 1) unknown; c2 r(x) fail", "c1 ax1 unknown; c2 ax2 fail",
                           "c1 kv([put a 1]) -> [error unavailable]", "c1 enq(1) fail"}) {
    for (const std::string_view model : known_models()) {
      EXPECT_EQ(check_micro(text, {.model = std::string(model)}).verdict, Verdict::kUnknown)
          << model;
    }
    for (const std::string_view level : known_levels()) {
      EXPECT_EQ(check_micro(text, {.level = std::string(level)}).verdict, Verdict::kUnknown)
          << level;
    }
  }
}

}  // namespace
}  // namespace plumbline::checker
