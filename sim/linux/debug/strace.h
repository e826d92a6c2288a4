#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/linux/debug/call_text.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/scheduler.h"

namespace plumbline::supervisor {

// Records the system calls of one program for `replay --strace`, as lines such as
//   5000123 fsync(3</data/log>) = -1 EIO <0.001200>
// The program's filter then stops every call.
//
// Invariants:
// - The record changes nothing in the run. run() returns only at the stops that the ordinary filter
//   also has, and only reads the scheduler.
// - A thread has at most one open call, from its first stop until the thread returns from it. An
//   attempt that the thread repeats after a wait is the same call.
class Strace {
 public:
  Strace(const Scheduler& scheduler, bool is_on_host)
      : scheduler_(scheduler), is_on_host_(is_on_host) {}

  // In place of Tracee::run().
  int run(ThreadId id, Tracee& thread, int signal);

  void note_start(ThreadId id, const std::vector<std::string>& command);
  void note_end_of_thread(ThreadId id);
  // `status` is that of waitpid.
  void note_end_of_process(ThreadId process, int status);
  // At the end of a step. If the run ends with it, the lines include the call that has ended it.
  std::string take_lines(bool has_stopped);

 private:
  struct OpenCall {
    CallText text;
    Nanos began;
    bool is_shown = false;  // as unfinished
  };

  // For a stop by the filter. Returns whether the ordinary filter lets this call pass.
  bool begin_call(ThreadId id, const Tracee& thread);
  void take_result(ThreadId id, const Tracee& thread, int signal);
  void add_line(ThreadId id, const std::string& text);
  void end_call(ThreadId id, const std::string& text);
  void show_unfinished(bool even_if_ready);

  const Scheduler& scheduler_;
  bool is_on_host_;
  std::map<ThreadId, OpenCall> open_;
  ThreadId last_ = 0;  // that has run
  std::string lines_;
  std::size_t dropped_ = 0;
};

}  // namespace plumbline::supervisor
