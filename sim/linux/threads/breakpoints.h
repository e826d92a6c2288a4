#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "sim/linux/debug/memory_map.h"
#include "sim/linux/debug/symbols/sites.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/entries.h"
#include "sim/linux/threads/site_plan.h"
#include "sim/linux/threads/walker.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// The breakpoints in the code of one address space. Each is an int3 in place of the first byte of a
// site, in the process's private copy of the page.
//
// When a thread that blocks or ignores SIGTRAP meets one, the kernel unblocks that signal and
// removes its action. If the program has set a handler, this class restores both. Otherwise
// nothing shows that the signal was blocked, and it is taken to have been if all others are.
//
// Invariants
//  1. It changes a byte only if the word around it is still that of the file. So it leaves alone
//     code that the program has changed, and memory that has taken the place of a library.
//  2. A site has at least two bytes. So only its breakpoint can stop a thread after its first byte.
class Breakpoints {
 public:
  struct Site {
    Word word = 0;  // the aligned one that has its first byte, as in the file
    symbols::Site::Kind kind = {};
    Wave wave = Wave();
    std::int64_t visits = 0;
    bool is_armed = false;
  };

  // -- `thread` is a stopped thread of this address space.
  void arm(const Tracee& thread, Word address, Site site);
  void remove(const Tracee& thread, Word address);
  // It has no breakpoint until the next call of arm_resting(). So a
  // thread can go on from there without a single step, which would cost more than its stop.
  void rest(const Tracee& thread, Word address);
  void arm_resting(const Tracee& thread);

  // If the thread has stopped at a breakpoint with this status of waitpid, it then stands before
  // that instruction, and the result is its address.
  std::optional<Word> take_hit(Program& program, Thread& thread, int status);
  // Null if the site is not in a sample.
  Site* find(Word address);

  // What the last wave has seen of the process; see site_sample.h.
  std::optional<std::uint64_t> wave;
  std::int64_t threads = 0;
  bool is_of_go = false;
  std::vector<Mapping> mappings;
  GeneratedCode generated;

  Entries entries;

 private:
  std::unordered_map<Word, Site> sites_;
  std::vector<Word> resting_;
};

// Restores the treatment of SIGTRAP after any breakpoint. That is cheaper in code that is known to
// be Go.
void undo_trap(Program& program, Thread& thread, bool is_of_go);

}  // namespace plumbline::supervisor
