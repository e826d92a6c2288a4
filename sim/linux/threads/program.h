#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/debug/crash.h"
#include "sim/linux/debug/strace.h"
#include "sim/linux/files/machine_locks.h"
#include "sim/linux/machine/fixed_machine.h"
#include "sim/linux/machine/memory_gauge.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/children.h"
#include "sim/linux/supervisor/launch.h"
#include "sim/linux/supervisor/streams.h"
#include "sim/linux/supervisor/tracee.h"
#include "sim/linux/threads/breakpoints.h"
#include "sim/linux/threads/clock_page.h"
#include "sim/linux/threads/family.h"
#include "sim/linux/threads/preempter.h"
#include "sim/linux/threads/scheduler.h"
#include "sim/linux/threads/spin.h"
#include "sim/linux/threads/watches.h"

namespace plumbline::supervisor {

class CoreDumper;
class RaceObserver;
struct Host;

// The real, effective and saved id that a thread on a host believes it has. The kernel knows only
// 0.
struct Identity {
  unsigned real = 0;
  unsigned effective = 0;
  unsigned saved = 0;
};

// What a thread can set and read back, but what must not reach the kernel. Its children inherit it.
struct ThreadSettings {
  int nice = 0;
  int policy = 0;
  int io_priority = 0;
  int dumpable = 1;
  Affinity affinity = {};
  Limits limits = fixed_limits();
  Identity user = {};
  Identity group = {};
  std::vector<unsigned> groups = {};
  bool keeps_privileges = false;  // as another user, until the next exec
};

// What the supervisor knows about a thread beyond its registers. A process has no struct of its
// own: its first thread stands for it.
//
// A model that lets a thread wait calls Scheduler::wait(), and sets `on_wake`. That function runs
// once, at the start of the thread's next turn, and may answer the call or begin another wait.
struct Thread : Tracee {
  // The one on which it seems to run.
  unsigned processor() const { return settings.affinity.processor_of(id); }

  ThreadId id = 0;
  ThreadId process = 0;    // the id of its first thread
  Word clear_at_exit = 0;  // the futex that pthread_join waits for
  bool is_in_vfork = false;
  bool waits_for_disk = false;  // no signal ends that wait, and on_wake may begin the next one
  bool has_exited = false;
  bool owns_files = false;               // F_SETOWN has named it
  int signal = 0;                        // delivered when the thread runs again
  std::function<void(WokenBy)> on_wake;  // completes the call in which the thread waits
  // What a blocked call needs when the thread repeats it.
  std::optional<Nanos> poll_deadline;
  Word bytes_written = 0;    // or received, with MSG_WAITALL
  int blocked_on = -1;       // the descriptor of a transfer
  ThreadId lock_holder = 0;  // the process whose lock has last blocked its F_SETLKW
  // What the call in which it waits returns after SIGSTOP and SIGCONT. Without this, it goes on.
  std::optional<long> result_after_stop;
  Word scratch = 0;  // PATH_MAX bytes of its memory, for the arguments of an attempt
  std::string auxiliary_vector = {};
  ThreadSettings settings = {};
  ThreadId creator = 0;  // when that thread ends, this process gets `death_signal`
  int death_signal = 0;
  Nanos cpu_time_of_ended = 0;  // in the first thread: of the other threads that have ended
  CommandId command = 0;
  int lookups_in_a_row = 0;
  Word vdso = 0;                   // the address of the library of clock_page.h, or 0
  std::vector<Fault> faults = {};  // the last ones that have gone to a handler
  std::shared_ptr<Breakpoints> breakpoints = std::make_shared<Breakpoints>();  // of its memory
  SignalAction trap_action = {};  // in the first thread; see breakpoints.h
  // For the Preempter. Only stops that the seed decides make a site.
  bool is_after_call = false;
  bool has_delayed_exit = false;
  Word decided_site = 0;  // the breakpoint at which it stands
  std::optional<HalfUpdate> half_update = {};
  Walk walk = {};
  int walks = 0;
  Nanos started = 0;  // only on a host
  long last_call = -1;
  long repeats_of_call = 0;
};

struct SignalTimer {
  enum Kind {
    kPosix,       // of timer_create
    kAlarm,       // of alarm and setitimer
    kDescriptor,  // of timerfd_create; it has no process and no signal
  };
  ThreadId process = 0;
  int signal = 0;
  std::optional<Nanos> deadline;
  Nanos interval = 0;
  Kind kind = kPosix;
  int clock = 0;  // if it is negative, `deadline` is a CPU time; see absolute_clock()
  bool follows_wall_clock = false;
  Word expirations = 0;  // that the program has not yet seen
  // Of kPosix.
  ThreadId thread = 0;  // or 0 for any thread
  Word value = 0;
  int overrun = 0;
  // Of kDescriptor: the program has the reading end of a pipe.
  int writing_end = -1;
  ino_t pipe = 0;
};

struct Socket {
  bool is_stream = false;
  Nanos receive_timeout = 0;  // 0 for none
  Nanos send_timeout = 0;
  ThreadId peer = 0;  // of SO_PEERCRED, if the socket is a copy
};

// All processes and threads of one node: of a Maelstrom node, or of one incarnation of a host. It
// is the shell of the Scheduler. It resumes the thread that the scheduler picks, and follows its
// calls, clones, execs, signals and end. The functions of calls.h work on its public members, but
// only its own functions add or remove a thread, a process or a command.
//
// A *command* is a process that the simulator has started, with all its descendants. Programs see
// ids that follow from the seed; real_id() and id_of() translate to and from those of the kernel.
//
// Order of calls, in each step
//  1. set_clocks().
//  2. What the simulator has asked for: start_command(), signal_command(), input and so on.
//  3. run_threads(), and then next_deadline().
//
// A turn of a thread, in run_threads()
//  1. Timers that are due fire, and threads whose files or memory have changed become ready.
//  2. The scheduler picks a thread. If it has waited, its `on_wake` completes the call.
//  3. The thread runs until it stops, spins or is preempted. It reads the time from the ClockPage.
//  4. If it has stopped at a system call, dispatch_call() answers that, or lets the thread wait.
//
// Invariants, which hold whenever no thread runs, and which run_threads() asserts at its end
//  1. `threads` and the scheduler have the same threads, each under its id.
//  2. The first thread of a process stays in `threads` until the process ends, even after its own
//     exit. Its id is that of the process, and lower than those of the other threads.
//  3. real_pids[process] is the kernel's id of that first thread. The entry outlives the process,
//     so that its id is not used again, and because the kernel may still name it: as the sender of
//     a pending signal, as the peer of a socket, or in System V's objects.
//  4. All threads of a process have the same command, and that command is in `commands_`.
//  5. Each command in `commands_` has its standard streams. One that cannot start has only those.
//  6. The processes in `threads` are the members of `family` that are no zombies.
// Further, the parent in a vfork does not run before its child has called exec or has ended.
class Program {
 public:
  // A Maelstrom node, which ends with its first process.
  Program(const std::vector<std::string>& command, const Step& init, Children& all_children);
  // For a host, at first without a command.
  Program(std::uint64_t seed, Children& all_children);

  // `draw` decides the ids of its processes, except in a container. Throws Stopped.
  void start_command(CommandId command, const Invocation& invocation, std::uint64_t draw);
  // In its place: adds one thread of a copied command. The first one is that of the first process.
  void adopt(CommandId command, Thread thread, const Family::Member& process);
  // In a fork of the world. `copies` has the kernel's id of each new thread by that of the parked
  // one.
  void follow_fork(const std::map<pid_t, pid_t>& copies, const Renumbering& numbers);
  void signal_command(CommandId command, int signal);
  void remove_command(CommandId command);
  void kill_all();
  bool is_first_process(const Thread& thread) const;
  void pass_output(CommandId command, FileKind stream, std::string bytes);

  void set_clocks(Nanos now, Nanos wall);
  // Runs threads, one at a time, until all wait or the step has taken its time. Throws Stopped.
  void run_threads();
  // Both, for a Maelstrom node.
  void run(const Step& step);
  std::optional<Nanos> next_deadline() const;

  // Adds the real CPU time of a process to that of its role. Call it once, before the process ends.
  void count_cpu_time(ThreadId process) const;
  // These two destroy threads, perhaps the running one.
  void remove_thread(ThreadId id);
  void end_process(ThreadId process, int status);
  // Ends the thread's wait if it has a signal to handle, and returns whether it has.
  bool interrupt(const Thread& thread);
  void interrupt_process(ThreadId process);
  // Ends the thread's wait if a stop of its process does that on Linux; see signal(7).
  void interrupt_by_stop(Thread& thread);
  // The id that the program knows for a real process, or 0.
  ThreadId id_of(pid_t process) const;
  // The kernel's id for a thread or a process that has not ended. For any other positive id it
  // returns one that the kernel never uses, so that no call reaches a stranger.
  pid_t real_id(ThreadId id) const;
  // The init of a container is no process of its own, and its id stands for the server.
  ThreadId process_named(ThreadId id) const {
    return id == Family::kInit && server != 0 ? server : id;
  }
  // Or 0. There is none while a runtime prints its stacks.
  Word memory_limit() const;
  // Its real user, also after its end.
  unsigned user_of(ThreadId process) const;
  Nanos cpu_time_of(ThreadId process) const;
  std::shared_ptr<Descriptor> copy_of(const Thread& thread, int descriptor) {
    return streams.copy_of(real_pids.at(thread.process), descriptor);
  }

  Host* host = nullptr;          // null for a Maelstrom node
  CoreDumper* cores = nullptr;   // set before the first step
  RaceObserver* race = nullptr;  // likewise
  Scheduler scheduler;
  std::optional<Strace> strace;  // set before the first command, or never
  Preempter preempter;
  Streams streams;
  Children& children;
  Watches watches;
  Spins spins;
  std::map<ThreadId, Thread> threads;
  Family family;
  ThreadId server = 0;  // only in a container, which ends with this process
  std::map<int, SignalTimer> timers;
  std::map<ino_t, Socket> sockets;
  MachineLocks machine_locks;
  mutable MemoryGauge memory;
  ClockPage clock_page;
  std::map<ThreadId, pid_t> real_pids;  // includes ended processes
  Nanos wall_offset = 0;                // wall clock minus monotonic clock
  std::uint64_t boot_id = 0;            // changes with each loss of power
  std::set<std::string> warnings;       // that are in the log already
  CommandId running_command = 0;
  ThreadId running_thread = 0;  // 0 between steps
  std::map<CommandId, Crash> crashes;
  std::optional<std::string> dump;  // if set, it takes all output; see stacks.h
  std::uint64_t hash_of_calls = 0;
  std::optional<std::int64_t> calls_until_burst;  // set if steps end there
  bool is_at_burst = false;
  std::set<std::string> known_inputs;   // see inputs.h
  std::vector<std::string> new_inputs;  // those of them that the simulator has not got yet

 private:
  struct Ids {
    ThreadId first;
    ThreadId last;
  };

  void check_invariants() const;
  ThreadId unused_id(ThreadId lowest) const;
  ThreadId first_id(CommandId command, std::uint64_t draw);
  void add_process(ThreadId id, pid_t real);
  std::optional<ThreadId> next_thread();
  void end_command(CommandId command, int status) const;
  void run_until_all_wait();
  void run_thread(Thread& thread);
  std::optional<int> run_within_memory(Thread& thread);
  void on_call(Thread& thread);
  void on_clone(Thread& thread, bool is_vfork);
  void on_exec(Thread& thread);
  void on_signal(Thread& thread, int signal);
  void send_death_signals();
  // Removes what exec and exit take from a process: its timers, and all threads but the first.
  void clear_process(ThreadId process);

  std::uint64_t salt_ = 0;  // differs between nodes, and between the starts of a node
  Word bytes_at_kill_ = 0;
  std::map<CommandId, Ids> commands_;
  std::map<ThreadId, unsigned> users_of_ended_;  // except for root
  std::map<ThreadId, int> death_signals_;        // that are due, by process
};

}  // namespace plumbline::supervisor
