#include "scenarios/run/assertion_verdict.h"

#include <algorithm>
#include <set>

#include "scenarios/run/identity.h"

namespace plumbline::scenarios {
namespace {

std::string kind_of_assertion(const Violation& failure) {
  return kind_of_failure(
      {.verdict = RunVerdict::kViolation, .property = failure.property, .cause = failure.cause});
}

}  // namespace

bool is_like_assertion(const std::string& property) {
  return property == kAssertionProperty || property == kTestProperty;
}

std::string identity_of_assertion(const Scenario& scenario, const Violation& failure) {
  return identity_of(scenario, kind_of_assertion(failure));
}

bool is_assertion_with(const Scenario& scenario, const Violation& failure,
                       const std::string& identity) {
  return has_identity(scenario, kind_of_assertion(failure), "", identity);
}

std::vector<Violation> further_failures(const RunResult& result) {
  if (result.verdict == RunVerdict::kNondeterminism) return {};
  std::vector<Violation> failures;
  std::set<std::string> kinds = {kind_of_failure(result)};
  for (const AssertionResult& one : result.assertions) {
    if (one.failure && kinds.insert(kind_of_assertion(*one.failure)).second)
      failures.push_back(*one.failure);
  }
  std::ranges::stable_sort(failures, {}, &Violation::event);
  return failures;
}

void judge_by_assertion(const Violation& failure, RunResult& result) {
  // The tests of one run share its output, and the exit that identified all of them.
  const bool is_of_same_runner =
      result.property == kTestProperty && failure.property == kTestProperty;
  if (!is_of_same_runner) result.last_output = result.former_property = "";
  if (!is_like_assertion(result.property)) {
    result.passes_otherwise = result.verdict == RunVerdict::kPass;
    if (result.verdict != RunVerdict::kPass && result.verdict != RunVerdict::kIndeterminate)
      result.cautions.push_back("the run has another failure: " + result.sentence);
  }
  result.verdict = RunVerdict::kViolation;
  result.property = failure.property;
  result.sentence = failure.sentence;
  result.cause = failure.cause;
  result.at = failure.at;
  result.at_event = failure.event;
  result.stalls.clear();
  for (std::string* text :
       {&result.stuck, &result.nodes, &result.failed_node, &result.stacks, &result.brief_stacks})
    text->clear();
}

void judge_assertions(const Scenario& scenario, const std::string& sought, RunResult& result) {
  const std::vector<Violation> failures = further_failures(result);
  if (has_identity(scenario, result, sought)) return;
  for (const Violation& failure : failures) {
    if (is_assertion_with(scenario, failure, sought)) return judge_by_assertion(failure, result);
  }
  if (!failures.empty() &&
      (result.verdict == RunVerdict::kPass || result.verdict == RunVerdict::kIndeterminate))
    judge_by_assertion(failures.front(), result);
}

}  // namespace plumbline::scenarios
