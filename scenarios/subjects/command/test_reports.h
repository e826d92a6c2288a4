#pragma once

#include <string>
#include <vector>

#include "scenarios/run/run_result.h"
#include "scenarios/subjects/command/command_host.h"
#include "sim/disk/disk_state.h"

// What a command needs that is a test runner, and its failed tests.
namespace plumbline::commands {

// Adds the variables with which runners work here and report their failures. The user's own keep
// their effect. Returns the folders that a build in `line` has to change, beside the current one.
std::vector<std::string> prepare_for_runners(const std::string& line, hosts::Options& hosts);

// Makes a failure of each test that has failed, by stdout, or by a report that was not
// on the disk `before`. These take the place of a verdict that has only the command's exit status.
void judge_failed_tests(const Outcome& outcome, const sim::DiskState& before,
                        scenarios::RunResult& result);

}  // namespace plumbline::commands
