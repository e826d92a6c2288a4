#pragma once

#include <string>
#include <string_view>

#include "reports/run/run_files.h"
#include "reports/run/trace_reader.h"

// The stacks of unchanged programs: of a crash or a hang, and of the calls whose effect was lost.
namespace plumbline::reports {

// Whether the record names bytes, a name or a size that a loss of power has taken.
bool is_loss(const Trace& trace, const TraceRecord& record);
// Lines for a terminal: the first loss of each of the last few callers, with their stacks. Empty
// unless the trace is complete, and of a server.
std::string lost_writes_text(const Trace& trace);

// Empty if the run has no stacks.
std::string stack_section(const RunFiles& run);

// For a page. Successive frames without a name share one line.
std::string stacks_box(std::string_view stacks);

}  // namespace plumbline::reports
