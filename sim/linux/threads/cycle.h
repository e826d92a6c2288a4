#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/operands.h"

namespace plumbline::supervisor {

struct Thread;

// One round of a loop, after which all registers of the thread and all memory that it uses are as
// before. The thread repeats this round until something else changes that memory.
//
// Invariant: the members are the same, wherever in the loop the thread was found. The round begins
// at the lowest address of the loop. If it passes that address twice, the lower state decides.
struct Cycle {
  std::vector<Word> addresses = {};  // of its instructions, in their order
  // The numbers of steps after which other threads would see other memory, such as a lock that the
  // loop takes and releases.
  std::vector<std::size_t> changes = {};
  std::vector<MemoryRange> memory = {};
  bool uses_data = false;  // any memory but that of calls, pushes and pops

  // The bytes of `memory`.
  std::string read_memory(const Tracee& thread) const;
};

// The bytes from the thread's next instruction on. Those of an unmapped page are zeros.
Code code_at(const Tracee& thread);

// Makes single steps that the program cannot notice, so that it does not matter when it makes them.
class Stepper {
 public:
  // REQUIRES: the thread is stopped between two instructions.
  explicit Stepper(Thread& thread);
  Stepper(const Stepper&) = delete;
  ~Stepper();

  // Looks for a cycle of up to `steps` instructions, or 8 times as many if they are mostly those of
  // a loop around `pause`. If there is one, the thread is at its beginning afterwards.
  std::optional<Cycle> find_cycle(std::size_t steps);
  // Returns whether the thread has made all steps.
  bool advance(std::size_t steps);

  // The status of waitpid, if the thread has stopped for a reason of its own, such as a signal.
  std::optional<int> stop;

 private:
  Thread& thread_;
  Word blocked_signals_;
  bool may_step_;
};

}  // namespace plumbline::supervisor
