#pragma once

#include <vector>

#include "checker/formats/jepsen_entry.h"

namespace plumbline::checker {

// Jepsen histories that lack invocations, as bug reports quote them.

bool is_invocation(const JepsenEntry& entry);

// Whether a completion without success lacks the value that its function needs.
bool hides_its_request(const JepsenEntry& entry);

// Sorts completions by :index if all have one, otherwise by :time if all have that. Removes both
// members, and the entries of the nemesis.
void order_completions(std::vector<JepsenEntry>& entries);

// If a process of an excerpt begins with a completion, puts its invocation first, at time 0.
void add_cut_invocations(std::vector<JepsenEntry>& entries);

}  // namespace plumbline::checker
