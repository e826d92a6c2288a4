#pragma once

#include <functional>

#include "scenarios/campaign/crashes/recording.h"
#include "scenarios/cli/exit_code.h"

namespace plumbline::cli {

bool has_debugger();

// Calls `replay` in a forked process, and returns its result. If that process dies, it returns the
// result of `on_death`. Meanwhile, a recording without a directory has a temporary one.
Exit replay_in_child(scenarios::Recording& recording, const std::function<Exit()>& replay,
                     const std::function<Exit(const scenarios::JobEnd&)>& on_death);

// While it exists, stdout leads to stderr. This keeps the output of nodes out of a report where no
// trace takes it: in their last destructors, and in a replay without a child.
class StdoutToStderr {
 public:
  StdoutToStderr();
  ~StdoutToStderr();
  StdoutToStderr(const StdoutToStderr&) = delete;
  StdoutToStderr& operator=(const StdoutToStderr&) = delete;

 private:
  int real_stdout_;
};

}  // namespace plumbline::cli
