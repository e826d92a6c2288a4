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

std::vector<std::string> lines_of(const std::vector<FailedTest>& tests) {
  std::vector<std::string> lines;
  for (const FailedTest& test : tests)
    lines.push_back(test.name + "|" + test.place + "|" + test.message.substr(0, 12));
  return lines;
}

std::vector<std::string> lines_for(const std::string& report) {
  return lines_of(read_report(report));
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

std::vector<std::string> printed_lines(const std::string& output) {
  return lines_of(read_printed(output));
}

TEST(Printed, GoHasTheLastLogOfEachInnermostTestWithOrWithoutV) {
  const std::string end = "FAIL\nFAIL\tdb/log\t0.1s\nok  \tdb/sum\t0.1s\nFAIL\n";
  for (const std::string begin : {R"(--- FAIL: TestA (0.00s)
    a_test.go:6: hello
    a_test.go:7: differs
--- FAIL: TestB (0.00s)
    --- FAIL: TestB/one (0.00s)
        b_test.go:2: is lost
    b_test.go:9: ends
)",
                                  R"(=== RUN   TestA
=== RUN   TestB/one
    b_test.go:2: is lost
=== NAME  TestA
    a_test.go:7: differs
--- FAIL: TestA (0.00s)
--- FAIL: TestB (0.00s)
    --- FAIL: TestB/one (0.00s)
    --- PASS: TestB/two (0.00s)
)"}) {
    EXPECT_THAT(printed_lines(begin + end), ElementsAre("db/log.TestA|a_test.go:7|differs\n",
                                                        "db/log.TestB/one|b_test.go:2|is lost\n"));
  }
}

TEST(Printed, GoPanicHasItsLineInTheTest) {
  EXPECT_THAT(printed_lines("--- FAIL: TestA (0.00s)\npanic: no [recovered]\n\ntesting.tRunner()\n"
                            "\t/go/testing.go:19 +0x2\ndb.TestA()\n\t/db/a_test.go:14 +0x25\n"),
              ElementsAre("TestA|a_test.go:14|panic: no"));
}

TEST(Printed, FailedTestOfGoHidesNoPackageThatBreaks) {
  const std::string broken = "FAIL\tdb/sum [build failed]\n";
  EXPECT_THAT(printed_lines(broken), IsEmpty());
  EXPECT_THAT(printed_lines(broken + "--- FAIL: TestA (0.00s)\nFAIL\nFAIL\tdb\t0.1s\n"),
              ElementsAre("db.TestA||", "db/sum.(missing tests)||its build or"));
}

TEST(Printed, CargoHasThePanicOfEachListedTest) {
  EXPECT_THAT(printed_lines(R"(failures:

---- log::reads stdout ----
    see other.rs:1
thread 'log::reads' (35) panicked at src/log.rs:8:33:
is lost
note: run with `RUST_BACKTRACE=1`

failures:
    log::reads
    src/lib.rs - f (line 1)

test result: FAILED. 1 passed; 2 failed
)"),
              ElementsAre("log::reads|log.rs:8|is lost\n", "src/lib.rs - f (line 1)||"));
}

TEST(Printed, NodeHasTheNamesOfItsTap) {
  EXPECT_THAT(
      printed_lines(R"(▶ log
  ✖ reads (1.5ms)
✖ log (2ms)
✖ reads (1ms)
✖ failing tests:

test at t/a.test.js:2:3
✖ reads (1.5ms)
  Error: lost
      at TestContext.<anonymous> (/t/a.test.js:3:9)

test at t/a.test.js:5:1
✖ later (1ms) # not yet

test at t/b.test.js:1:1
✖ reads (1ms)
)"),
      ElementsAre("a.test.js/log/reads|a.test.js:3|Error: lost", "b.test.js/reads|b.test.js:1|\n"));
}

TEST(Printed, JunitHasTheLineInItsClass) {
  EXPECT_THAT(printed_lines("\x1b[31mFailures (1):\x1b[0m\n"
                            R"(  JUnit Jupiter:LogTest:reads()
    MethodSource [className = 'db.LogTest', methodName = 'reads', methodParameterTypes = '']
    => Error: lost
       org.junit.Assert.fail(Assert.java:89)
       db.LogTest.reads(LogTest.java:31)
)"),
              ElementsAre("db.LogTest.reads|LogTest.java:31|Error: lost"));
}

TEST(Printed, CtestHasTheOutputOrTheStatusOfEachListedTest) {
  EXPECT_THAT(printed_lines(R"(1/2 Test  #1: adds .....***Failed    0.02 sec
src/sum.c:3:no sum
      Start 12: is slow
2/2 Test #12: is slow ..***Timeout    9.00 sec

0% tests passed, 2 tests failed out of 2
The following tests FAILED:
	  1 - adds (Failed)      quick
	 12 - is slow (Timeout)
Errors while running CTest
)"),
              ElementsAre("adds|sum.c:3|no sum\n", "is slow||Timeout"));
}

TEST(Printed, WordsOfAPassingTestAreNoFailure) {
  EXPECT_THAT(printed_lines("--- FAIL: TestA (0.00s)\nPASS\nfailures:\n    a\n✖ b (1ms)\nFAIL\n"
                            "  c\n    => d\n 1 - e (Failed)\n"),
              IsEmpty());
}

}  // namespace
}  // namespace plumbline::test_results
