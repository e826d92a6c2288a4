#pragma once

#include <poll.h>

#include <vector>

#include "scenarios/programs/supervisor/scheduler.h"

namespace plumbline::programs::supervisor {

// The files for which the threads of a host wait. The supervisor polls copies of their descriptors,
// which is much cheaper than to let each thread try its call again.
class Watches {
 public:
  Watches() = default;
  Watches(const Watches&) = delete;
  ~Watches();

  // Takes over the descriptor.
  void add(ThreadId thread, pollfd copy);
  void remove(ThreadId thread);
  // These two end the wait for Event::kReady.
  void wake(Scheduler& scheduler, ThreadId thread);
  void wake_ready(Scheduler& scheduler);

 private:
  std::vector<pollfd> copies_;
  std::vector<ThreadId> threads_;  // for each copy
};

}  // namespace plumbline::programs::supervisor
