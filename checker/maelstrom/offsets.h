#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "checker/history/history.h"
#include "checker/history/own_rules.h"

// The offsets of the workload kafka. The user's operation commit_offsets takes [key, offset] for
// each key. list_committed_offsets takes keys, and answers with [key, offset] for some of them.
// REQUIRES: misfit_of_workload() finds nothing.
namespace plumbline::checker {

// The last offset that a poll of one key has returned. Otherwise -1.
std::int64_t last_polled(const Operation& op);
// The highest offset of the key that any poll of one key has returned, or -1.
std::int64_t highest_polled(const History& history, const std::string& key);

// Objects if a consumer that starts at a listed offset would miss a message that no poll of one key
// has got to. Only the sends and polls that were answered by then count.
std::optional<Objection> check_committed_offsets(const History& history);

}  // namespace plumbline::checker
