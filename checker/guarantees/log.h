#pragma once

#include <vector>

#include "checker/guarantees/findings.h"
#include "checker/guarantees/options.h"
#include "checker/history/history.h"
#include "checker/verdict/verdict.h"

namespace plumbline::checker {

// "log": each key is a partition of a log, as in Kafka. A send gives its value an offset. A poll
// returns the next records from an offset on. It may end anywhere, and offsets may have gaps.
//
// A record is *known* from an answered send or poll. Violations:
//  - "reused-offset": two values are known at one offset;
//  - "duplicate": a value is known at more offsets than it was sent;
//  - "unexpected-element": a value is known that nobody has sent, or whose sends all failed;
//  - "reordered-element": the offsets of a poll do not rise from the one that it asked for, or a
//    send gets a lower offset than one that had returned before its call;
//  - "skipped-offset": a poll passes over a record that another poll returns;
//  - "lost-element": a poll passes over an acknowledged record that no poll returns.
// Only final reads show a loss at the end of a log (ending.h). Unknown: no poll was answered.
//
// O(n log n) in the operations and records.
// REQUIRES: the history has no fault.
std::vector<Report> check_log(const History& history, const GuaranteeOptions& options);
// The same for another guarantee, whose name and allowance `findings` has.
std::vector<Report> check_logs(const History& history, Findings findings);

// "kafka": the same, except that only the sends of one process must get rising offsets, that a poll
// may name several keys (split_polls.h), and that not each key needs a poll.
std::vector<Report> check_kafka(const History& history, const GuaranteeOptions& options);

}  // namespace plumbline::checker
