#include "sim/linux/protocol/lines.h"

#include <gtest/gtest.h>

namespace plumbline::supervisor {
namespace {

TEST(SupervisorLines, MessageLosesOnlyTheMembersOfLockstep) {
  const std::string body = R"({"seed":1,"a":["}\",\\",123456789012345678901234567890,1.50]})";
  const Step step =
      parse_step(R"({"now_ns": 5, "body":)" + body +
                 R"(,"dest":"n1","id":3,"wall_ns":7,"lockstep":1,"seed":9,"start":2})");
  EXPECT_EQ(step.message, R"({"body":)" + body + R"(,"dest":"n1","id":3})" + "\n");
  EXPECT_EQ(step.now_ns, 5);
  EXPECT_EQ(step.wall_ns, 7);
  EXPECT_EQ(step.seed, 9U);
  EXPECT_EQ(step.start, 2U);
}

TEST(SupervisorLines, LineWithoutBodyHasNoMessage) {
  const Step step = parse_step(R"({"now_ns":5,"wall_ns":7})");
  EXPECT_EQ(step.message, "");
  EXPECT_FALSE(step.seed);
}

TEST(SupervisorLines, UnfinishedBytesBecomeShortValidJson) {
  EXPECT_EQ(done_line(4, "\"\xff"),
            "{\"done\":true,\"supervised\":true,\"wake_ns\":4,\"unfinished\":\"\\\"\uFFFD\"}\n");
  EXPECT_LT(done_line({}, std::string(10'000, 'x')).size(), 300U);
}

}  // namespace
}  // namespace plumbline::supervisor
