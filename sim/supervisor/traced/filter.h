#pragma once

#include "sim/supervisor/traced/call_table.h"

namespace plumbline::programs::supervisor {

// Makes each system call of this process and its descendants stop for the tracer, except for those
// that the table lets pass. Returns false if the kernel forbids that.
bool install_filter(bool is_on_host);

}  // namespace plumbline::programs::supervisor
