#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "checker/history/history.h"
#include "reports/run/trace_reader.h"

namespace plumbline::cli {

// What `replay` prints of a witness, in the order of time: its operations, which begin with "> ",
// the last request and answer of each, and the last faults before its end. If that is more than
// `lines_max`, the messages go first, and then the operations in the middle.
// REQUIRES: lines_max >= 4.
std::vector<std::string> witness_lines(const checker::History& history,
                                       const std::vector<std::uint64_t>& witness,
                                       const reports::Trace& trace, std::size_t lines_max);

// The last faults that began before `end_ns`, for a failure without a witness.
std::vector<std::string> fault_lines(const reports::Trace& trace, std::int64_t end_ns,
                                     std::size_t lines_max);

}  // namespace plumbline::cli
