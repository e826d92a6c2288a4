#pragma once

#include <functional>

#include "scenarios/cli/exit_code.h"
#include "scenarios/explore/recording.h"

namespace plumbline::cli {

bool has_debugger();

// Calls `replay` in a forked process, and returns its result. If that process dies, it returns the
// result of `on_death`. Meanwhile, a recording without a directory has a temporary one.
Exit replay_in_child(scenarios::Recording& recording, const std::function<Exit()>& replay,
                     const std::function<Exit(const scenarios::JobEnd&)>& on_death);

}  // namespace plumbline::cli
