#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "nodes/partition/placement/range.h"
#include "real/plumbctl/report.h"
#include "real/plumbctl/session.h"

namespace plumbline::ctl {

// In both, the time limit of the session counts for each request.

// Prints the changes of one partition from a position on; zero: from the oldest that is kept.
Report print_binlog(Session& session, std::uint64_t id, std::uint64_t from, bool follow);
// Prints the changes of the keys, with cursors between them. `resume` names an earlier output.
Report print_range_binlog(Session& session, placement::Range range,
                          const std::optional<std::string>& resume, bool follow);

}  // namespace plumbline::ctl
