#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "real/plumbctl/report.h"
#include "real/plumbctl/session.h"

namespace plumbline::ctl {

// Checks the files, and then writes their rows, which get new etags. Other keys stay.
// The time limit of the session counts for each request.
Report restore_snapshot(Session& session, const std::string& directory,
                        const std::optional<std::string>& binlog);

}  // namespace plumbline::ctl
