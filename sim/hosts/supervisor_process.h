#pragma once

#include <sys/types.h>

#include <vector>

#include "sim/hosts/part.h"

namespace plumbline::hosts {

// The child that runs supervise_hosts(). It ends with this object, and with this process.
// Simulated code may use it.
class SupervisorProcess {
 public:
  SupervisorProcess();
  SupervisorProcess(const SupervisorProcess&) = delete;
  ~SupervisorProcess();

  // The answer ends with Done or Stopped. REQUIRES: no earlier answer has ended with Stopped.
  std::vector<Note> exchange(const std::vector<Note>& notes) const;
  pid_t id() const { return id_; }

 private:
  pid_t id_ = -1;
  int socket_ = -1;
};

}  // namespace plumbline::hosts
