#pragma once

#include <sched.h>
#include <sys/types.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace plumbline::supervisor {

// A thread of `process` is interrupted when it has run for about this long without a stop.
struct Patience {
  pid_t process = 0;
  std::chrono::nanoseconds cpu_time{};
};

std::string name_of_thread(pid_t thread);
// With 0, of this one.
std::chrono::nanoseconds cpu_time_of(pid_t process);

// The real processes of the program: waits for them, limits their CPU time, and ends them. The
// supervisor waits for each as its tracer, and need not be its parent.
//
// Order of calls: begin_step(); wait() after each resumption of a thread; end_step(). The limit of
// CPU time applies to one step.
//
// Invariants: wait() returns each status once, and only for the thread that it belongs to. While
// the object exists, the supervisor has the traps of own_traps.h.
class Children {
 public:
  explicit Children(std::chrono::milliseconds hang_after, unsigned steps_on_one_core = 1);
  Children(const Children&) = delete;
  ~Children();

  // In a fork of the supervisor, which has no timer, and traces none of the processes.
  void begin_anew();
  void add(pid_t process) { processes_.insert(process); }
  // Returns the status of waitpid.
  int kill(pid_t process);
  // During a step, the supervisor and the running thread stay on one core, because they take turns
  // and waking another core is slow. After some steps, the kernel may move the supervisor.
  void begin_step();
  void end_step();
  // Lets the kernel move the supervisor now. Call it before a fork of the supervisor.
  void leave_core();
  // `core` is where the thread was last, and is updated.
  void move_to_own_core(pid_t thread, int& core) const;
  // Returns the status of waitpid at the thread's next stop or end. Throws at a hang, and if
  // SIGKILL has come from outside.
  int wait(pid_t thread);
  // The same, but returns nothing if the thread still runs at the end of the patience.
  std::optional<int> wait(pid_t thread, const std::optional<Patience>& patience);
  // The same for the first stop of a new thread.
  int wait_for_birth(pid_t thread);
  // For work of the supervisor that only some runs do, and that must not count towards a hang.
  void do_aside(const std::function<void()>& work);
  // Drops a status that no caller will wait for, because the kernel may reuse the number.
  void forget(pid_t thread) { early_.erase(thread); }

  // While a host may have late files: see Tracee::prepare_unseen_read().
  std::function<void(const std::string& path)> before_unseen_read;

 private:
  // Returns nothing if the real timer has ticked first.
  std::optional<int> wait_for_tick(pid_t wanted, pid_t thread);
  void check_cpu_time(pid_t thread);

  std::chrono::milliseconds hang_after_;
  unsigned steps_on_one_core_;
  std::optional<std::chrono::nanoseconds> cpu_time_before_;
  cpu_set_t allowed_cores_{};
  unsigned steps_ = 0;
  std::chrono::nanoseconds next_check_{};
  int core_ = -1;
  std::set<pid_t> processes_;
  std::map<pid_t, int> early_;  // statuses that came during a wait for another thread
};

}  // namespace plumbline::supervisor
