#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "real/ctl/report.h"
#include "real/ctl/session.h"

namespace plumbline::ctl {

// In both, the time limit of the session counts for each request.

// Prints the changes from a position on; zero: from the oldest that is kept.
Report print_binlog(Session& session, std::uint64_t id, std::uint64_t from, bool follow);
// Checks the files, and then writes their rows, which get new etags. Other keys stay.
Report restore_snapshot(Session& session, const std::string& directory,
                        const std::optional<std::string>& binlog);

}  // namespace plumbline::ctl
