#include "reports/run/why.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "reports/run/run_page.h"
#include "tests/reports/markup_check.h"
#include "tests/reports/run_fixture.h"

namespace plumbline::reports {
namespace {

Why some_why() {
  const Why::Curve curve = {{0, {1, 32}}, {1'000, {2, 32}}, {2'000, {32, 32}}};
  return {
      .verdict = "violation",
      .property = "linearizability",
      .planned_faults = curve,
      .new_faults = {curve.front(), curve.back()},
      .rise =
          Why::Rise{
              .from = curve[1], .to = curve[2], .events = {"n1 <script>"}, .events_left_out = 3},
      .faults =
          {{.id = 4, .kind = "kill", .at_us = 900, .run_fails_without = true, .with = {9, 32}}},
      .story = {{1'000, 7, 1, "n1: logs <b>", {8, 9}}},
      .plant_ran_in = {7}};
}

// Newcombe 1998, table I, method 3.
TEST(Share, HasWilsonsInterval) {
  EXPECT_NEAR((Share{81, 263}.low()), 0.2553, 0.0001);
  EXPECT_NEAR((Share{81, 263}.high()), 0.3662, 0.0001);
  EXPECT_EQ((Share{0, 20}.low()), 0);
  EXPECT_NEAR((Share{0, 20}.high()), 0.1611, 0.0001);
}

TEST(Why, IsReadAsItWasWritten) {
  const std::optional<Why> read = parse_why(why_json(some_why()));
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(why_json(*read), why_json(some_why()));
  EXPECT_THAT(why_text(*read),
              ::testing::HasSubstr(
                  "between 0.001000 s and 0.002000 s: with the planned faults, from 6 % to 100 %"));
}

TEST(Why, IsOnThePageOfItsRunUnlessItsFileIsDamaged) {
  const testing::RunDirectory directory;
  testing::write_stale_read(directory, "x");
  directory.write("why.json", why_json(some_why()));
  const std::string part = testing::section_of(run_page(directory.path()).value(), "why");
  EXPECT_THAT(part, ::testing::AllOf(::testing::HasSubstr("<svg"),
                                     ::testing::HasSubstr("n1 &lt;script&gt;"),
                                     ::testing::HasSubstr("still fails")));
  EXPECT_THAT(testing::section_of(run_page(directory.path()).value(), "story"),
              ::testing::HasSubstr("n1: logs &lt;b&gt;"));
  directory.write("why.json", "{\"format\":");
  EXPECT_THAT(run_page(directory.path()).value(), ::testing::HasSubstr("why.json: is damaged"));
}

}  // namespace
}  // namespace plumbline::reports
