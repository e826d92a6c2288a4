#include "sim/linux/park/puppet.h"

#include <fmt/format.h>
#include <linux/limits.h>
#include <sched.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/supervisor/launch.h"

namespace plumbline::supervisor::park {
namespace {

constexpr Word kAllSignals = ~Word{0};

int wait_for_stop(pid_t tid) {
  int status = 0;
  checked(TEMP_FAILURE_RETRY(::waitpid(tid, &status, __WALL)), "wait for a thread");
  require_copy(WIFSTOPPED(status), "a process was killed");
  return status;
}

}  // namespace

long checked(long result, std::string_view action) {
  if (result < 0) throw NoCopy{fmt::format("cannot {}: {}", action, std::strerror(errno))};
  return result;
}

Puppet::Puppet(pid_t tid, Workplace place) : tid_(tid), place_(place) {
  checked(::ptrace(PTRACE_GETREGS, tid_, 0, &registers_), "read registers");
  registers_.rip = place.loop;
  registers_.rbp = SYS_getpid;
  registers_.eflags = 0;
  set_call({.number = -1});
  block_signals(kAllSignals);
  run_to(PTRACE_EVENT_SECCOMP);
  ::ptrace(PTRACE_GETREGS, tid_, 0, &registers_);
}

Puppet Puppet::seize(pid_t process, Workplace place) {
  checked(::ptrace(PTRACE_SEIZE, process, 0, kTraceOptions), "trace a copy");
  // Unless it has just been about to stop. Otherwise each new thread would join the stop.
  const bool has_stopped = wait_for_stop(process) >> 16 == PTRACE_EVENT_STOP;
  Puppet puppet(process, place);
  if (!has_stopped) return puppet;
  ::kill(process, SIGCONT);
  puppet.block_signals(~(Word{1} << (SIGCONT - 1)));
  puppet.call(SYS_getpid);  // which drops that signal
  puppet.block_signals(kAllSignals);
  return puppet;
}

long Puppet::require(long number, long result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return checked(result, "make " + name_of_call(number) + " in a process");
}

void Puppet::set_call(const Call& call) {
  user_regs_struct& r = registers_;
  r.orig_rax = call.number;
  std::tie(r.rdi, r.rsi, r.rdx, r.r10, r.r8, r.r9) = std::tuple_cat(call.args);
  checked(::ptrace(PTRACE_SETREGS, tid_, 0, &r), "write registers");
}

void Puppet::run_to(int event) const {
  do {
    ::ptrace(PTRACE_CONT, tid_, 0, 0);
  } while (wait_for_stop(tid_) >> 16 != event);
}

long Puppet::make(const Call& call) {
  set_call(call);
  run_to(PTRACE_EVENT_SECCOMP);
  return ::ptrace(PTRACE_PEEKUSER, tid_, offsetof(user_regs_struct, rbx), 0);
}

Word Puppet::pass_bytes(std::string_view bytes) const {
  require_copy(bytes.size() <= PATH_MAX, "a path is too long");
  const iovec here{const_cast<char*>(bytes.data()), bytes.size()};
  const iovec there{std::bit_cast<void*>(place_.scratch), bytes.size()};
  checked(::process_vm_writev(tid_, &here, 1, &there, 1, 0), "write to a process");
  return place_.scratch;
}

std::string Puppet::read_scratch(std::size_t size) const {
  std::string bytes(size, '\0');
  const iovec here{bytes.data(), size};
  const iovec there{std::bit_cast<void*>(place_.scratch), size};
  checked(::process_vm_readv(tid_, &here, 1, &there, 1, 0), "read from a process");
  return bytes;
}

pid_t Puppet::fork_and_release() {
  const auto copy = static_cast<pid_t>(call(SYS_clone, CLONE_PARENT | SIGCHLD));
  wait_for_stop(copy);
  ::kill(copy, SIGSTOP);
  ::ptrace(PTRACE_DETACH, copy, 0, 0);
  return copy;
}

Puppet Puppet::add_thread() {
  constexpr Word kThread =
      CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM;
  const auto thread = static_cast<pid_t>(call(SYS_clone, kThread));
  wait_for_stop(thread);
  return {thread, place_};
}

void Puppet::block_signals(Word signals) const {
  checked(::ptrace(PTRACE_SETSIGMASK, tid_, sizeof signals, &signals), "block signals");
}

void Puppet::stop_before_signals(Word in_call, Word afterwards) {
  block_signals(afterwards);
  set_call(in_call == afterwards ? Call{.number = -1}
                                 : Call{SYS_rt_sigsuspend, {pass(in_call), sizeof in_call}});
  ::ptrace(PTRACE_INTERRUPT, tid_, 0, 0);
  run_to(PTRACE_EVENT_STOP);
}

}  // namespace plumbline::supervisor::park
