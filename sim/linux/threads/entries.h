#pragma once

#include <span>
#include <string>
#include <vector>

#include "sim/linux/coverage/table.h"
#include "sim/linux/debug/memory_map.h"
#include "sim/linux/supervisor/tracee.h"

namespace plumbline::supervisor {

class Program;
struct Thread;

// The breakpoints that find out which functions never run, in one address space. Each is an int3 in
// place of the first byte of a function that has not yet run in the campaign, and goes at its first
// hit. Only the memory says which of them are still there, so a fork has little to copy.
//
// Invariants
//  1. Which functions have one depends on other seeds. So a hit is no stop for the scheduler or
//     the Preempter, and a single step never meets one.
//  2. A site of Breakpoints may share its byte with an entry. It then keeps the byte and the hit.
//     Breakpoints restores that byte only after a hit, so the function has run by then.
class Entries {
 public:
  // For code that the thread has just mapped, if it is that of the program under test.
  void arm(Program& program, const Thread& thread, const std::string& path, const Mapping& mapping);
  // If the thread has stopped at an entry with this status of waitpid, it can now go on as if it
  // had not, and the result is true.
  bool take_hit(Program& program, Thread& thread, int status);
  // Before a single step, for the instruction at this address. Returns whether it has removed a
  // breakpoint from there.
  bool pass(const Thread& thread, Word address);
  // The process accepts connections. So its executable is a server, and none of the machine's
  // tools.
  void note_listener();

 private:
  struct Code {
    Word start = 0;
    Word end = 0;
    Word offset = 0;  // of `start` in the file
    coverage::Table::Module* module = nullptr;

    Word address_of(const coverage::Table::Function& one) const {
      return start + one.offset - offset;
    }
    std::span<coverage::Table::Function> functions(Word from, Word to) const;
  };

  // Returns false if it cannot.
  static bool write_pages(const Thread& thread, const Code& code);

  std::vector<Code> mapped_;
};

}  // namespace plumbline::supervisor
