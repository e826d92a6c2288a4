#pragma once

#include "reports/json_fields.h"
#include "reports/run/trace_reader.h"

namespace plumbline::reports {

// Reads the members that only the header of a complete trace has. Malformed rows are left out.
void read_trace_details(const Json& header, Trace& trace);

}  // namespace plumbline::reports
