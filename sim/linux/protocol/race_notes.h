#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/debug/frames/frames.h"

// What the simulator asks a supervisor about one preemption, in a run that serves only this
// purpose. The question is in the file CoreOrder::race_file. The answer is in a file beside it,
// because the program may die at any time. Both are encoded as notes.
namespace plumbline::supervisor {

inline constexpr const char* kRaceAnswerSuffix = ".answer";

// One instruction of the preempted thread uses these bytes, and perhaps not all of them.
struct RaceAccess {
  std::uint64_t instruction = 0;
  std::uint64_t address = 0;
  std::string before;
  std::string after = {};
  bool is_on_stack = false;  // near its top
  bool may_be_data = true;   // otherwise it belongs to the runtime of the language
};

struct RaceEvent {
  enum Kind : std::uint8_t {
    kPreempted,
    kWrites,   // another thread has changed memory that the preempted one uses next
    kUses,     // another thread has used memory that the preempted one changes next
    kGoesOn,   // the preempted thread has then used that memory
    kCalls,    // the last system call of another thread, before the preempted one went on
    kBlocked,  // another thread then waited for a mutex of the preempted one
  };
  Kind kind = kPreempted;
  int moment = 0;  // the same in each run with the same accesses in its question
  int thread = 0;
  bool is_of_preempted = false;  // a goroutine may go on in another thread
  int watch = 0;            // of the three about memory: the lower, the more likely it is the cause
  std::string memory = {};  // the name of the variable, or its address
  frames::Stack stack = {};
};

struct RaceQuestion {
  enum Kind : std::uint8_t {
    kAccesses,        // of the thread when it goes on
    kAccessesAtOnce,  // the same, but it goes on before any other
    kEvents,
    kStack,      // in the program's language; this ends the run
    kNearStack,  // the same, at the next place where the runtime can print one
  };
  std::uint32_t preemption = 0;
  int thread = 0;
  Kind kind = kAccesses;
  std::vector<RaceAccess> accesses = {};  // from an earlier answer
  // Of a stack.
  int moment = 0;
  int thread_of_stack = 0;
};

struct RaceAnswer {
  std::vector<RaceAccess> accesses = {};
  std::vector<RaceEvent> events = {};  // in the order of time
  bool has_gone_on = false;            // the preempted thread has
  bool has_own_stacks = false;         // the program's runtime does
  bool has_global_lock = false;        // a thread of it may go on until it releases that lock
  std::optional<frames::Stack> stack = {};
};

}  // namespace plumbline::supervisor
