#pragma once

#include <string>
#include <vector>

#include "scenarios/run/run_result.h"

// A run has one verdict, but may fail several assertions besides. Each of them is a failure with an
// identity of its own, and can take the place of the verdict.
namespace plumbline::scenarios {

inline constexpr const char* kAssertionProperty = "assertion";
// A test that has failed in a test runner counts like an assertion. In RunResult::assertions, it
// has an entry without a kind. So has each further reason for which a test command has failed.
inline constexpr const char* kTestProperty = "test";
bool is_like_assertion(const std::string& property);

// The failed assertions but the one that is the verdict, the earliest first.
std::vector<Violation> further_failures(const RunResult& result);

// Makes a failed assertion the verdict.
void judge_by_assertion(const Violation& failure, RunResult& result);

// Does that for the assertion with the identity `sought`. If that one has not failed, and the run
// has no other verdict than a pass or an indeterminate one, it takes the earliest.
void judge_assertions(const Scenario& scenario, const std::string& sought, RunResult& result);

std::string identity_of_assertion(const Scenario& scenario, const Violation& failure);
// See has_identity().
bool is_assertion_with(const Scenario& scenario, const Violation& failure,
                       const std::string& identity);

}  // namespace plumbline::scenarios
