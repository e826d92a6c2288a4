#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "scenarios/run/violation.h"

namespace plumbline::scenarios {

// A text without what differs from seed to seed: "n2 has applied 17" becomes "a node has applied
// N". Only the beginning of a long text is kept.
std::string without_particulars(std::string_view text);

// Of a node that should be up. `reason` is empty unless it has halted.
Stall outage_of(NodeId node, const std::string& name, const std::string& reason);
// The texts in one string. Each has "; " in front, also the first.
std::string clauses_of(const std::vector<Stall>& stalls);

}  // namespace plumbline::scenarios
