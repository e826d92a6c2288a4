#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// The locks that the processes of one node have on files of the machine. The kernel must not see
// them, because all nodes, all seeds and the machine's own programs share those files.
//
// Invariants
//  1. The locks of one owner on one file do not overlap, and those that touch differ in their type.
//  2. After forget_closed(), the descriptor of each lock is open. So unlike on Linux, neither a
//     mapping nor a descriptor in a message keeps a lock.
class MachineLocks {
 public:
  struct Lock {
    // The owner is the process for kOfProcess, and otherwise the open file.
    enum class Kind : std::uint8_t { kOfProcess, kOfOpenFile, kFlock };
    Kind kind;
    dev_t device;
    ino_t inode;
    ThreadId process;                  // that has the open file
    int descriptor;                    // its number there
    std::shared_ptr<Descriptor> copy;  // the supervisor's; null if the machine allows none
    short type = 0;                    // F_RDLCK or F_WRLCK; in a request also F_UNLCK
    off_t first = 0;
    off_t last = INT64_MAX;
  };

  // Whether the locks of this descriptor belong here, and not to the kernel.
  static bool is_of_machine(const Program& program, const Thread& thread, int descriptor);

  // For flock, and the commands of fcntl that set a lock. It answers the call and returns its
  // result like Tracee::attempt(), and sets Thread::lock_holder.
  long change(Program& program, Thread& thread, const Call& call);
  // For F_GETLK and F_OFD_GETLK.
  void query(Program& program, Thread& thread, const Call& call);

  // A process loses its locks on a file when it closes any descriptor of that file.
  void before_close(const Thread& thread, int descriptor);
  void forget_closed(const Program& program);
  bool is_empty() const { return locks_.empty(); }

 private:
  const Lock* find_conflict(const Program& program, const Lock& request) const;
  void replace(const Program& program, Lock request);

  std::vector<Lock> locks_;
};

}  // namespace plumbline::supervisor
