#pragma once

#include <sys/types.h>

#include <vector>

#include "sim/linux/hosts/part.h"
#include "sim/linux/supervisor/core_follower.h"

namespace plumbline::hosts {

// The child that runs supervise_hosts(), as the simulator sees it. The supervisor needs a process
// of its own, because it enters namespaces, and waits for any child. Simulated code may use this
// class.
//
// Order of calls: the constructor executes this program again, with a socket as its stdin.
// exchange() then sends the requests of process_notes.h, beginning with Open. The destructor closes
// the socket, and waits until the child has ended all programs.
//
// Invariants
//  1. The child ends with this object, and with this process.
//  2. Each request has an answer. If the child could not start or has died, the answer is a Stopped
//     that names the cause.
class SupervisorProcess {
 public:
  SupervisorProcess();
  SupervisorProcess(const SupervisorProcess&) = delete;
  ~SupervisorProcess();

  // The answer ends with Done, AllStacks or Stopped.
  // REQUIRES: no earlier answer has ended with Stopped.
  std::vector<Note> exchange(const std::vector<Note>& notes) const;

 private:
  pid_t id_ = -1;
  mutable supervisor::CoreFollower core_;
  int socket_ = -1;
};

}  // namespace plumbline::hosts
