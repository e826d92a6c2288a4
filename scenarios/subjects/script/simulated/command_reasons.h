#pragma once

#include <string>
#include <vector>

#include "scenarios/processes/launch/child_process.h"
#include "scenarios/subjects/common/test_results/failed_tests.h"
#include "scenarios/subjects/script/simulated/host_commands.h"

namespace plumbline::servers {

// For an identity: its name, as plain text of a bounded length.
std::string cause_of(const test_results::FailedTest& test);
// "Sum.Adds fails at sum_test.cc:12: Expected equality of these values: ..."
std::string sentence_of(const test_results::FailedTest& test);

// One reason for which a test command has failed.
struct CommandReason {
  std::string words;          // for the identity
  std::string sentence = {};  // empty if the end of the log tells it
};

// Lets the test runners in the command with this log write their reports where reasons_of() finds
// them. That is in the memory of its host, which no fault of the disk reaches.
void ask_for_reports(const std::string& log, const std::vector<std::string>& inherited,
                     harness::ChildOptions& program);

// One for each failed test in those reports, or in the TAP of its log; otherwise its message.
// A fatal signal is a further one. With the status 0, only failed tests are reasons.
std::vector<CommandReason> reasons_of(const HostCommands& commands, NodeId host,
                                      const std::string& log, const harness::ProcessEnd& end);

}  // namespace plumbline::servers
