#pragma once

#include <string>
#include <vector>

#include "scenarios/run/run_result.h"
#include "scenarios/subjects/command/command_host.h"
#include "sim/disk/disk_state.h"

// The failed tests of a command that is a test runner.
namespace plumbline::commands {

// `given`, and the variables with which GoogleTest and pytest write JUnit XML to $TMPDIR, and
// Python prints its stacks after a hang. Those that are given keep their effect.
std::vector<std::string> with_variables_for_reports(const std::vector<std::string>& given);

// Makes a failure of each test that has failed, by the TAP on stdout, or by a report that was not
// on the disk `before`. These take the place of a verdict that has only the command's exit status.
void judge_failed_tests(const Outcome& outcome, const sim::DiskState& before,
                        scenarios::RunResult& result);

}  // namespace plumbline::commands
