#include <gtest/gtest.h>

#include <string>

#include "scenarios/run/identity.h"
#include "scenarios/subjects/common/failures/message.h"
#include "sim/linux/debug/frames/hangs.h"

namespace plumbline::programs {
namespace {

using frames::Blame;

frames::Stack thread_in(const std::string& function, Blame blame) {
  return {.thread = "", .frames = {{function, "", "db+0x12"}}, .blame = blame};
}

TEST(Message, LacksWhatDiffersBetweenSeeds) {
  EXPECT_EQ(words_of_message("Nov 14 12:00:01 [c] \x1b[31mthe sum of \"bob\" in /a/b is 17 ms"),
            "the-sum-of-in-is");
  EXPECT_EQ(words_of_message(R"({"time":17,"error":"timeout"})"), "time-error-timeout");
  EXPECT_EQ(words_of_message(R"(msg="a row is lost" key='k')"), "msg-a-row-is-lost-key");
}

TEST(Message, EarlierErrorDoesNotHideTheLastLine) {
  EXPECT_EQ(reason_of(1, "IOError: retrying\nthe sum is wrong\n"),
            "IOError-retrying-the-sum-is-wrong");
}

TEST(Message, LastLineDoesNotHideTheError) {
  EXPECT_EQ(reason_of(1, "FAIL: a lost row\ncleaning up\n"), "FAIL-a-lost-row-cleaning-up");
}

TEST(Message, BareAssertionOfPythonHasItsLineOfCode) {
  EXPECT_EQ(reason_of(1, R"(Traceback (most recent call last):
  File "/t/check.py", line 9, in <module>
    assert total == 100
           ^^^^^^^^^^^^
AssertionError
)"),
            "assert-total-AssertionError");
}

TEST(Message, SilentCommandHasItsStatus) { EXPECT_EQ(reason_of(3, "17\n"), "status-3"); }

TEST(Detail, LongOnesStayShortAndDifferent) {
  const std::string start(1'000, 'a');
  EXPECT_LT(scenarios::bounded_word(start + "b").size(), 200U);
  EXPECT_NE(scenarios::bounded_word(start + "b"), scenarios::bounded_word(start + "c"));
}

TEST(Hang, SleepCountsOnlyIfTheWholeProgramHangs) {
  const frames::Stacks stacks = {thread_in("poll", Blame::kWaits), thread_in("run", Blame::kNone)};
  EXPECT_EQ(fingerprint_of_hang(stacks), "poll");
  EXPECT_EQ(fingerprint_of_stall(stacks), "");
}

TEST(Hang, CycleOfLambdasHasTheOtherThreadsToo) {
  EXPECT_EQ(frames::fingerprint_of_hang({thread_in("operator()", Blame::kInCycle),
                                         thread_in("transfer_test", Blame::kBlocked)}),
            "operator+transfer_test");
}

}  // namespace
}  // namespace plumbline::programs
