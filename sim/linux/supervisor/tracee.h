#pragma once

#include <sys/types.h>
#include <sys/user.h>

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sim/linux/supervisor/children.h"
#include "sim/linux/threads/family.h"

namespace plumbline::supervisor {

using Word = std::uint64_t;

struct Call {
  long number = 0;
  std::array<Word, 6> args{};

  int int_arg(int index) const { return static_cast<int>(args[index]); }
  Call with(int index, Word value) const {
    Call changed = *this;
    changed.args[index] = value;
    return changed;
  }
};

// As the kernel takes it.
struct SignalAction {
  Word handler = 0;
  Word flags = 0;
  Word restorer = 0;
  Word mask = 0;
};

// Thrown if the program has passed a pointer to nothing.
struct BadAddress {};

// Thrown to let the call fail with this errno.
struct CallError {
  int number;
};

inline void fail_unless(bool condition, int error) {
  if (!condition) throw CallError{error};
}

// One thread under ptrace. The thread is stopped, except during run(), attempt() and finish().
//
// Invariants
//  1. registers() are those with which the thread goes on. A change reaches the kernel when the
//     thread next runs.
//  2. The thread never has a real child: each fork gets CLONE_PARENT, which registers() never show.
class Tracee {
 public:
  // The result of an attempt that would have blocked. Unless the caller answers the call, the
  // thread repeats it when it runs again, or gets EINTR if a signal handler runs first.
  static constexpr long kBlocked = -514;  // the kernel's ERESTARTNOHAND

  // Sees each run of the thread, and may add stops of its own.
  class Observer {
   public:
    virtual ~Observer() = default;
    // Returns the request of ptrace that takes the place of this one.
    virtual int before_run(const Tracee& thread, int request) = 0;
    // If so, the thread goes on.
    virtual bool hides_stop(const Tracee& thread, int status) = 0;
  };

  Tracee(Children& children, pid_t tid) : children_(children), tid_(tid) {}

  pid_t tid() const { return tid_; }
  // Runs to the next stop, and returns the status of waitpid. At the end of `patience`, that is a
  // PTRACE_EVENT_STOP, of which the program notices nothing.
  int run(int signal = 0);
  // The same, but also stops with SIGTRAP after one instruction.
  int step(int signal = 0);
  // Whether the thread has stopped at a system call that is neither made nor answered.
  bool is_before_call() const;
  // Whether that call passes, and has stopped only so that this class sees it; see filter.h.
  bool is_before_watched_call() const;
  // Before a call after which the thread may see any byte or hole of this file, without a read.
  void prepare_unseen_read(int descriptor) const;
  // Whether the kernel has stopped it at the filter or within a clone, and not on its way out.
  bool is_within_call() const { return is_stopped_by_filter_ || is_in_clone_; }
  // Whether its call has returned only to be made again, unless a signal handler runs first.
  bool will_repeat_call() const;
  const user_regs_struct& registers() const { return registers_; }
  user_regs_struct& change_registers();
  // For a new thread, which has stopped without having run.
  void load_registers();
  // Those of x87, SSE and AVX, as bytes.
  std::string vector_registers() const;

  // These two are for the copy of a parked thread, which stands at the filter if is_within_call().
  // The first goes on where this object is. The second repeats a call that has no answer yet.
  void move_to(pid_t copy);
  void restart_from(const user_regs_struct& registers, bool is_at_filter);

  // These functions need a thread that has stopped at a system call.
  Call call() const;
  // Sets the result. The kernel skips a call that it has not yet made.
  void answer(long result);
  void set_call(const Call& call);
  // Makes `call` in place of the thread's own, without blocking, and returns the result.
  long attempt(const Call& call) { return replace_call(call, /*may_block=*/true); }
  // The same for a call that changes a file. An overlay copies the file first, which an attempt
  // would interrupt each time.
  long complete(const Call& call) { return replace_call(call, /*may_block=*/false); }
  // After an attempt: the thread makes its own call again when it runs.
  void repeat();
  // The same, but the call fails with EINTR if a handler without SA_RESTART runs first.
  void repeat_unless_interrupted();
  // After an attempt: makes one more.
  long attempt_next(const Call& call);
  // Runs to the end of the call.
  void finish();
  // The same, but the thread may also stop at an event, or end. Returns the status of waitpid.
  int run_to_result();

  // Runs `work`, which may use inject(), before the first instruction of a new executable.
  // REQUIRES: the thread has stopped at an exec.
  void before_entry(const std::function<void()>& work);
  // The same for a thread that has stopped between two instructions.
  void between_instructions(const std::function<void()>& work);
  // For a call that does not block.
  long inject(const Call& call);

  void read(Word address, void* into, std::size_t size) const;
  void write(Word address, std::string_view bytes) const;
  // Until the thread runs again, the same address gives the same text.
  std::string read_text(Word address) const;
  template <class T>
  T load(Word address) const {
    T value{};
    read(address, &value, sizeof value);
    return value;
  }
  // Ignores a null pointer, which many calls take for "not wanted".
  template <class T>
  void store(Word address, const T& value) const {
    if (address != 0) write(address, {reinterpret_cast<const char*>(&value), sizeof value});
  }

  // Whether a signal is pending that the thread neither blocks nor ignores.
  bool has_signal() const;
  bool has_handler(int signal) const;
  bool is_pending(int signal) const;
  bool is_ignored_or_pending(int signal) const;
  bool is_fatal(int signal) const;
  Word blocked_signals() const;
  void block_signals(Word signals) const;

  // Where the supervisor finds a file that the thread has open.
  std::string path_of(int descriptor) const;

  // An exec turns the trap off, and the next stop at a call turns it on.
  bool traps_cpuid = false;
  // Without a handler, process 1 ignores each signal. Only those of a crash still end it.
  bool is_of_init = false;
  std::optional<Patience> patience = {};
  Observer* observer = nullptr;
  std::function<void()> before_memory_call = {};  // one that passes; see filter.h
  // Set when the thread changes the action for SIGCHLD. /proc does not show SA_NOCLDWAIT.
  std::optional<Family::ChildAction> new_child_action = {};
  std::optional<SignalAction> new_trap_action = {};  // the same for SIGTRAP

 private:
  Word ignored_by_default() const;
  void begin_watched_call();
  long replace_call(const Call& call, bool may_block);
  void start(int request, int signal);
  std::optional<int> await_stop(int request, const std::optional<Patience>& limit = {});
  int note_stop(int status);
  int resume(int request, int signal);
  int interrupt();
  void rewind_call();
  void complete_interrupted_call();
  void resume_within_call(int request);
  void without_signals(const std::function<void()>& work) const;

  Children& children_;
  pid_t tid_;
  int core_ = -1;
  user_regs_struct registers_{};
  bool has_changed_registers_ = false;
  bool is_stopped_by_filter_ = false;
  bool is_in_clone_ = false;
  mutable Word address_of_text_ = 0;  // several models read the path of one call
  mutable std::string text_;
  std::optional<Call> fork_;         // as the program has made it, while the kernel makes another
  bool may_have_interrupt_ = false;  // that came too late, and would stop the thread once more
};

}  // namespace plumbline::supervisor
