#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "reports/run/trace_reader.h"

namespace plumbline::reports {

// A record of a trace, or a text between its records. It points into the trace.
struct TraceLine {
  std::int64_t time_ns = 0;
  std::uint64_t event = 0;
  std::uint32_t node = 0;
  std::uint32_t incarnation = 0;
  const TraceRecord* record = nullptr;  // One of these two is set.
  const TraceText* text = nullptr;
};

// The records, logs, output and changes of status, in the order of the run.
std::vector<TraceLine> list_trace_lines(const Trace& trace);

// Such a record only serves to compare two runs, and tells a reader nothing.
inline bool is_checksum(const Trace& trace, const TraceRecord& record) {
  return trace.name_of(record) == "host.calls";
}

// "log", "stderr", "status" or "state".
const char* text_type_name(TraceText::Type type);

// "12.034567890 n1.2 raft.leader becomes leader of term 3", harmless for a terminal.
std::string render_trace_line(const Trace& trace, const TraceLine& line);

}  // namespace plumbline::reports
