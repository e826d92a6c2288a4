#pragma once

#include <poll.h>

#include <memory>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

// The files for which the threads of a host wait. The supervisor polls copies of their descriptors,
// which is much cheaper than to let each thread try its call again.
class Watches {
 public:
  void add(ThreadId thread, std::shared_ptr<Descriptor> copy, short events);
  void remove(ThreadId thread);
  // These two end the wait for Event::kReady.
  void wake(Scheduler& scheduler, ThreadId thread);
  void wake_ready(Scheduler& scheduler);

 private:
  struct Watch {
    ThreadId thread;
    std::shared_ptr<Descriptor> copy;
    short events;
  };

  std::vector<Watch> watches_;
};

}  // namespace plumbline::supervisor
