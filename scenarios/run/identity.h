#pragma once

#include <string>
#include <string_view>

#include "scenarios/run/run_result.h"

// The identity of a failure is what its runs have in common, also after edits of the code: system,
// verdict, property and cause. It is one word, such as "map/violation/linearizability/stale-read".
namespace plumbline::scenarios {

// All but the system. Empty unless the run has failed.
std::string kind_of_failure(const RunResult& result);
// As up to 0.5.0. Empty if that is the same.
std::string former_kind_of_failure(const RunResult& result);
// The kind for a run whose process died. `property` is that of its Diagnosis.
std::string kind_of_death(std::string_view verdict, std::string_view property);

// Empty if the kind is.
std::string identity_of(const Scenario& scenario, const std::string& kind);

// The first words of a sentence, without numbers, names of nodes and quoted values.
std::string gist_of(std::string_view sentence);

// The failure of a run whose leading finding this is, simulated or real. It has no event.
Violation violation_of(const checker::Report& finding, const checker::CheckResult& checked);

}  // namespace plumbline::scenarios
