#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "sim/linux/files/real_file.h"

namespace plumbline::supervisor {

// Opens the named pipes of one host. Afterwards they are pipes like any other.
//
// No thread may wait in the kernel. But on Linux, a thread that waits for the other end already
// counts as a reader or a writer. So the supervisor holds that end for it meanwhile.
class NamedPipes {
 public:
  // `flags` are those of the call.
  void open(Program& program, Thread& thread, const Call& call, const RealFile& pipe, int flags);

  bool has_waiter() const {
    return !std::ranges::all_of(waiters_, &std::weak_ptr<Waiter>::expired);
  }

 private:
  struct Waiter {
    ThreadId thread;
    struct stat pipe;
    bool is_writer;
    Descriptor end;
    bool has_met = false;  // the other end was opened, although it may be closed again
  };

  void release(Program& program, const struct stat& pipe, int access);

  std::vector<std::weak_ptr<Waiter>> waiters_;  // each belongs to its thread
};

}  // namespace plumbline::supervisor
