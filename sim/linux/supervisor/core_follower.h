#pragma once

#include <sched.h>
#include <sys/types.h>

#include <optional>

namespace plumbline::supervisor {

// Keeps the simulator on the core of its supervisor. The two take turns, and waking a process on
// another core costs three times as much. The supervisor decides: it stays on one core for many
// steps, and then lets the kernel place it again, so that parallel seeds spread (see children.h).
//
// Invariant: after leave() and the destructor, the process may use the cores that it had before.
class CoreFollower {
 public:
  CoreFollower() = default;
  CoreFollower(const CoreFollower&) = delete;
  ~CoreFollower() { leave(); }

  // After each answer of the supervisor.
  void follow(pid_t supervisor) {
    cpu_set_t cores{};
    if (::sched_getaffinity(supervisor, sizeof cores, &cores) != 0 || CPU_COUNT(&cores) != 1)
      return leave();
    if (own_cores_ && CPU_EQUAL(&cores, &followed_)) return;
    if (!own_cores_) ::sched_getaffinity(0, sizeof cores, &own_cores_.emplace());
    followed_ = cores;
    ::sched_setaffinity(0, sizeof cores, &cores);
  }

  // Before a fork, because the child would inherit the one core.
  void leave() {
    if (own_cores_) ::sched_setaffinity(0, sizeof(cpu_set_t), &*own_cores_);
    own_cores_.reset();
  }

 private:
  std::optional<cpu_set_t> own_cores_;  // while it follows
  cpu_set_t followed_{};
};

}  // namespace plumbline::supervisor
