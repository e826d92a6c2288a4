#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "reports/run/run_files.h"

namespace plumbline::reports {

// For each record that is an arrival: the last record of the sender when it sent. Both are indices
// of `trace.records`.
std::map<std::size_t, std::size_t> senders_of(const Trace& trace);

// The JSON that Perfetto and Chrome's trace viewer open, in simulated microseconds. A node is a
// process, with a track for its role and one for each module that has records. Flows join the two
// ends of a message. Operations and faults are slices; term, commit and applied index are counters.
std::string perfetto_trace(const RunFiles& run);

// A log for ShiViz, with its regular expression in the first line. Each record of a node is an
// event with a vector clock.
std::string shiviz_log(const Trace& trace);

}  // namespace plumbline::reports
