#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/debug/runtimes.h"
#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/protocol/race_notes.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

// Answers one RaceQuestion: what do other threads do while a preempted thread waits?
//
// A preemption matters if another thread changes memory that the preempted thread uses next, or
// uses memory that it changes next. So one run follows the thread by single steps when it goes on,
// and lists its accesses. The next run compares that list with the memory at the preemption, and
// sets the processor's watchpoints on the bytes that differ.
//
// Order of calls: begin_turn() before each turn of a thread, note_preemption() at each preemption,
// and note_stop_of_run() if the program cannot go on.
//
// Invariants
//  1. The rest of the supervisor never sees the stops of these steps and watchpoints. So the run
//     stays the same, until a question of another kind than kAccesses or kEvents ends it.
//  2. The file has the answer so far whenever a thread has a stop of its own.
//  3. The debug register 0 is left to the Preempter.
class RaceObserver : public Tracee::Observer {
 public:
  // Make it before the supervisor hides the machine's files. Without a file, it does nothing.
  explicit RaceObserver(const std::string& file);

  void begin_turn(Program& program, Thread& thread);
  void note_preemption(Program& program, Thread& thread, std::uint32_t id);
  void note_stop_of_run(Program& program);

 private:
  struct Watch {
    Word address = 0;
    RaceEvent::Kind kind = RaceEvent::kWrites;
    std::string memory = {};
    std::string byte = {};   // at the last hit
    bool has_other = false;  // another thread has come to it
    bool is_over = false;
  };

  int before_run(const Tracee& thread, int request) override;
  bool hides_stop(const Tracee& thread, int status) override;

  Word task_of(const Thread& thread) const;
  void begin_access();
  void choose_watches();
  Word address_for_thread(Word address) const;
  void note_hit(std::size_t index);
  bool note(RaceEvent::Kind kind, const Thread& thread, std::size_t watch = 0);
  void save() const;

  std::optional<RaceQuestion> question_;
  Descriptor file_;
  RaceAnswer answer_;
  Program* program_ = nullptr;  // both are those of the present turn
  Thread* thread_ = nullptr;
  bool has_begun_ = false;
  bool is_waiting_ = false;  // the preempted thread has not gone on yet
  Runtime runtime_ = Runtime::kNone;
  Word task_ = 0;  // the preempted one
  int steps_left_ = 0;
  bool is_own_step_ = false;
  bool is_requested_step_ = false;  // by the rest of the supervisor
  bool is_in_access_ = false;       // the last ones lack their bytes after the instruction
  std::vector<Watch> watches_;
  int moments_ = 0;
  int stacks_left_ = 0;
};

}  // namespace plumbline::supervisor
