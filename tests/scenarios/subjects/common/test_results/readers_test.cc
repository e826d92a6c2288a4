#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "scenarios/subjects/common/test_results/failed_tests.h"

namespace plumbline::test_results {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> lines_for(const std::string& report) {
  std::vector<std::string> lines;
  for (const FailedTest& test : read_report(report))
    lines.push_back(test.name + "|" + test.place + "|" + test.message.substr(0, 12));
  return lines;
}

TEST(Junit, FailuresAndErrorsHaveTheLineInTheFileOfTheirTest) {
  EXPECT_THAT(lines_for(R"(<?xml version="1.0"?><testsuites><testsuite name="all">
    <testcase classname="db.LogTest" name="reads"><error message="a &lt; b"><![CDATA[
      at org.junit.Assert.fail(Assert.java:89) to 127.0.0.1:80
      at db.LogTest.reads(LogTest.java:31)]]></error></testcase>
    <testcase name="sums" file="src/sum.cc" line="4"><failure>no sum</failure></testcase>
    <testcase name="passes"><system-out>a.cc:1</system-out></testcase>
    <testcase name="is retried"><flakyFailure/></testcase>
    <testcase name="is to do"><skipped/><failure/></testcase>
    </testsuite></testsuites>)"),
              ElementsAre("db.LogTest.reads|LogTest.java:31|a < b", "sums|sum.cc:4|no sum"));
}

TEST(Junit, EqualNamesGetTheirSuites) {
  EXPECT_THAT(lines_for(R"(<testsuites><testsuite name="a"><testcase name="works"/></testsuite>
    <testsuite name="b"><testcase name="works"><failure/></testcase></testsuite></testsuites>)"),
              ElementsAre("b.works||"));
}

TEST(Junit, CutReportIsAFailureOfItsOwn) {
  EXPECT_THAT(lines_for(R"(<testsuite><testcase name="a"><failure/></testcase><testcase na)"),
              ElementsAre("a||", "(unreadable report)||line 1 of th"));
}

TEST(Junit, OtherDocumentsAreNoReports) {
  EXPECT_THAT(lines_for(R"(<book><testsuite><testcase><failure/></testcase></testsuite>)"),
              IsEmpty());
}

TEST(Tap, SubtestHasItsFileAndItsParents) {
  EXPECT_THAT(
      lines_for(R"(TAP version 13
# Subtest: name
    not ok 1 - is \# equal
      ---
      location: '/src/a.test.js:3:22'
      error: |-
        differs
        not ok 5 - only text
      stack: |-
        check (/src/helper.js:9:1)
        TestContext.<anonymous> (/src/a.test.js:4:7)
      ...
    not ok 2 - later # ToDo
    1..2
not ok 1 - name
not ok 2
# at t/sum.t line 7.
1..2
)"),
      ElementsAre("a.test.js/name/is # equal|a.test.js:4|differs", "test 2|sum.t:7|at t/sum.t l"));
}

TEST(Tap, StreamThatEndsEarlyIsAFailureOfItsOwn) {
  EXPECT_THAT(lines_for("1..3\r\nnot ok 1 a\r\nBail out!"),
              ElementsAre("a||", "(missing tests)||the TAP outp"));
}

TEST(Tap, OutputWithoutAPlanOrAVersionIsNone) {
  EXPECT_THAT(lines_for("not ok at all\n"), IsEmpty());
}

TEST(Variables, GivenOnesWin) {
  const auto all = variables_for_reports("/r", {"GTEST_OUTPUT=xml:a", "PYTEST_ADDOPTS=-x"});
  EXPECT_THAT(all, Contains("GTEST_OUTPUT=xml:a"));
  EXPECT_THAT(all, Contains("PYTEST_ADDOPTS=--junitxml=/r/pytest.xml -x"));
}

}  // namespace
}  // namespace plumbline::test_results
