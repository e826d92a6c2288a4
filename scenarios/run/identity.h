#pragma once

#include <string>
#include <string_view>

#include "scenarios/run/run_result.h"

// The identity of a failure is what its runs have in common, also after edits of the code: system,
// verdict, property and cause. It is one word, such as "map/violation/linearizability/stale-read".
namespace plumbline::scenarios {

// All but the system. Empty unless the run has failed.
std::string kind_of_failure(const RunResult& result);
// The kind that an earlier release gave to this failure, and that this one gives to none. Empty if
// there is no such kind.
std::string former_kind_of_failure(const RunResult& result);
// Whether a file that has `identity` is about a failure of these kinds. Up to 0.6.0, identities had
// no details.
bool has_identity(const Scenario& scenario, const std::string& kind, const std::string& former_kind,
                  const std::string& identity);
bool has_identity(const Scenario& scenario, const RunResult& result, const std::string& identity);
// The kind for a run whose process died. `property` is that of its Diagnosis.
std::string kind_of_death(std::string_view verdict, std::string_view property);

// Empty if the kind is.
std::string identity_of(const Scenario& scenario, const std::string& kind);

// A detail tells apart the failures of one cause, as in "no-success/with:flush+update". It has the
// functions of a hang, or the message of a command. An empty one changes nothing.
std::string with_detail(const std::string& cause, std::string_view detail);
void add_detail(std::string_view detail, RunResult& result);
// These take a cause, a kind or an identity.
std::string detail_in(std::string_view text);
std::string without_detail(std::string_view text);
// Blanks become dashes. Of a long text, the end becomes a hash.
std::string bounded_word(std::string_view text);

// The first words of a sentence, without numbers, names of nodes and quoted values.
std::string gist_of(std::string_view sentence);

// The failure of a run whose leading finding this is, simulated or real. It has no event.
Violation violation_of(const checker::Report& finding, const checker::CheckResult& checked);

}  // namespace plumbline::scenarios
