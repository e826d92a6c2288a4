#pragma once

#include <sys/user.h>

#include <string>
#include <string_view>

#include "sim/linux/park/renumbering.h"
#include "sim/linux/supervisor/tracee.h"

namespace plumbline::supervisor::park {

// Returns the result of a call of the supervisor. Throws NoCopy, with errno, if that is negative.
long checked(long result, std::string_view action);

// Where a process has the loop of vdso.h, and Thread::scratch.
struct Workplace {
  Word loop = 0;
  Word scratch = 0;
};

// A thread that makes system calls for the supervisor, and runs none of its own code.
//
// The thread loops over a call that the filter stops, and the supervisor replaces that call. So
// each call takes one stop. The thread's registers and signal mask are lost. All functions throw
// NoCopy.
//
// Invariant: between two functions, the thread is stopped by the filter, and blocks all signals.
class Puppet {
 public:
  // REQUIRES: this process traces the thread, which is in any stop.
  Puppet(pid_t tid, Workplace place);
  // For a process that has come from fork_and_release().
  static Puppet seize(pid_t process, Workplace place);

  pid_t tid() const { return tid_; }

  template <class... Arguments>
  long attempt(long number, Arguments... arguments) {
    return make({number, {static_cast<Word>(arguments)...}});
  }
  // The same, but the call must succeed.
  template <class... Arguments>
  long call(long number, Arguments... arguments) {
    return require(number, attempt(number, arguments...));
  }

  // These return the address of the copy, which the next one replaces.
  Word pass_bytes(std::string_view bytes) const;
  Word pass_text(const std::string& text) const {
    return pass_bytes({text.c_str(), text.size() + 1});
  }
  template <class Value>
  Word pass(const Value& value) const {
    return pass_bytes({reinterpret_cast<const char*>(&value), sizeof value});
  }
  Word scratch() const { return place_.scratch; }
  // What a call has written to scratch().
  std::string read_scratch(std::size_t size) const;

  // The new process is stopped, has no tracer, and is a sibling of this one.
  pid_t fork_and_release();
  Puppet add_thread();

  // The thread stays in its stop at the filter.
  void block_signals(Word signals) const;
  // Leaves the thread in a stop from which the kernel delivers signals and repeats calls. It blocks
  // `in_call` until then, like a thread in ppoll, and `afterwards` from then on.
  void stop_before_signals(Word in_call, Word afterwards);

 private:
  static long require(long number, long result);
  void set_call(const Call& call);
  long make(const Call& call);
  void run_to(int event) const;

  pid_t tid_;
  Workplace place_;
  user_regs_struct registers_{};
};

}  // namespace plumbline::supervisor::park
