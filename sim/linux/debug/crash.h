#pragma once

#include <sys/user.h>

#include <csignal>
#include <cstdint>
#include <optional>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/threads/scheduler.h"

// Finds the signal that is the cause of a process's end. That need not be the last one: a server
// may catch SIGSEGV, print something, and then abort or exit. Java and Go also take SIGSEGV in
// their normal work, and return from the handler. So the cause is the first fault whose handler is
// still on a stack, and otherwise the fatal signal.
namespace plumbline::supervisor {

class Program;
struct Thread;

// A signal such as SIGSEGV or SIGABRT, with the registers of the code that it has interrupted.
struct Fault {
  siginfo_t info;
  user_regs_struct registers;
};

// The latest one of a command.
struct Crash {
  frames::Stack stack;
  Nanos at = 0;
  ThreadId process = 0;
};

// Before the signal is delivered.
void note_signal(Program& program, Thread& thread, const siginfo_t& info);
// Before exit_group.
void note_exit(Program& program, Thread& thread, int code);
// The stack of the crash that has ended the command, if any. Its first process may be a shell that
// has waited for the server. `status` is that of waitpid.
frames::Stacks crash_of_command(const Program& program, std::uint64_t command, int status);
// Nothing unless a fault has ended this process. REQUIRES: it is not the first one of its command.
std::optional<frames::Stacks> crash_of_child(const Program& program, const Thread& process,
                                             int status);

}  // namespace plumbline::supervisor
