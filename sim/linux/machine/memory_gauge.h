#pragma once

#include <sys/types.h>

#include <map>
#include <optional>

#include "sim/linux/supervisor/tracee.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// Thrown when a container has more memory than its limit.
struct OutOfMemory {
  Word bytes;  // rounded up to 1 MiB, and at most twice the limit
};

// Measures the memory of the processes of one Program: the private pages without a file that they
// have written. Programs have no huge pages and no MADV_FREE, so that number follows from their own
// instructions, and a fork of the world has the same one. Linux counts all of these pages too.
//
// A measure takes a millisecond or more. The kernel's count of page faults and the real time each
// give an upper bound, because a new page needs a fault, and a fault takes time.
//
// Invariant: a bound only saves a measure that would have changed no result.
class MemoryGauge {
 public:
  // These two are rounded up to 4 MiB. Unless the process has unmapped memory, the first one may
  // take 10 s to fall.
  Word resident(const Program& program, ThreadId process);
  Word total(const Program& program);
  // Throws OutOfMemory. To see each peak, call it before each call that can release memory.
  void check(const Program& program, Word limit);
  // For a thread that real time has interrupted. Its memory cannot fall before the next check(), so
  // this throws only what that one would.
  void check_runaway(const Program& program, ThreadId process, Word limit);
  // After a process has been forked, and before its exec or its end.
  void note_change(const Program& program, const Thread& process);

 private:
  struct Sample {
    pid_t real = 0;  // otherwise the next two are not known
    Word faults = 0;
    Word bytes = 0;
    // By the last comparison: the bytes that a process with a lower id had too, as after a fork.
    std::optional<Word> shared = {};
    Word shown = 0;
    Nanos shown_at = 0;
    Word mapped = 0;  // at the last call of resident()
  };

  Word measure(const Program& program, const Thread& process);
  Word upper_bound(const Program& program, const Thread& process);
  Word sum(const Program& program, bool is_exact);
  void compare_pages(const Program& program);

  std::map<ThreadId, Sample> samples_;
  Nanos safe_until_ = 0;  // real time
};

}  // namespace plumbline::supervisor
