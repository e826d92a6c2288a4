#pragma once

#include <string>
#include <string_view>

namespace plumbline::scenarios {

// A text without what differs from seed to seed: "n2 has applied 17" becomes "a node has applied
// N". Only the beginning of a long text is kept.
std::string without_particulars(std::string_view text);

// What is stuck, from the clauses of SimCluster::not_recovered(). One cause often makes several
// things stuck, so only one counts: a node that is down, otherwise the first clause. Without any
// clause, it is the clients.
std::string stuck_in(std::string_view not_recovered);

}  // namespace plumbline::scenarios
