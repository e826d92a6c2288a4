#include "sim/linux/supervisor/launch.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "nodes/base/assert.h"
#include "sim/linux/descriptors/close_from.h"
#include "sim/linux/descriptors/exec_words.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/own_traps.h"

namespace plumbline::supervisor {
namespace {

// Any other exit status of the child before its exec is the errno of that exec.
constexpr int kFilterFailed = 255;

// Resets what the program would otherwise inherit from the shell that started the simulator.
[[noreturn]] void become_program(const Invocation& invocation, const std::array<int, 3>& streams,
                                 const std::string& filter) {
  set_own_traps(false);
  ::personality(ADDR_NO_RANDOMIZE);         // probe_machine() reports if this fails
  ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);  // see memory_gauge.h
  for (int i = 0; i < 3; ++i) ::dup2(streams[i], i);
  if (invocation.logs_stdout) ::dup2(STDERR_FILENO, STDOUT_FILENO);
  descriptors::close_from(3);
  if (!invocation.folder.empty() && ::chdir(invocation.folder.c_str()) != 0) ::_exit(errno);
  if (invocation.leaves_group) ::setsid();
  for (int signal = 1; signal < NSIG; ++signal) std::signal(signal, SIG_DFL);
  const sigset_t none{};
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  for (const int resource : kEnforcedLimits)
    set_soft_limit(0, resource, invocation.limits[resource].rlim_cur);
  set_soft_limit(0, RLIMIT_CORE, 0);
  ::umask(022);
  std::vector<char*> variables = descriptors::pointers_to(invocation.environment);
  const std::vector<char*> words = descriptors::pointers_to(invocation.words);
  environ = variables.data();  // for its PATH
  // An allocator may read the clock, so nothing allocates after rdtsc is turned off.
  if (!install_filter(filter) || ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV) != 0) ::_exit(kFilterFailed);
  ::execvpe(words[0], words.data(), variables.data());
  ::_exit(errno);
}

Stopped cannot_start(const std::string& program, int error) {
  const char* advice = error == ENOENT   ? "; check the path, and the interpreter in its #! line"
                       : error == EACCES ? "; make the file executable with chmod +x"
                                         : "";
  return {"cannot-start",
          fmt::format("cannot start {}: {}{}", program, std::strerror(error), advice)};
}

}  // namespace

void set_soft_limit(pid_t process, int resource, rlim_t value) {
  const auto kind = static_cast<decltype(RLIMIT_AS)>(resource);
  rlimit limit{};
  ::prlimit(process, kind, nullptr, &limit);
  limit.rlim_cur = std::min(value, limit.rlim_max);
  ::prlimit(process, kind, &limit, nullptr);
}

Tracee launch(const Invocation& invocation, const std::array<int, 3>& streams, Children& children,
              Passing passing) {
  const std::string& filter = filter_code(passing);
  int gate[2] = {};
  const pid_t child = ::pipe(gate) == 0 ? ::fork() : -1;
  if (child < 0) throw cannot_start(invocation.words.at(0), errno);
  if (child == 0) {
    // If the supervisor dies before it traces the child, the pipe ends without a byte.
    ::close(gate[1]);
    if (char byte = 0; ::read(gate[0], &byte, 1) != 1) ::_exit(1);
    become_program(invocation, streams, filter);
  }
  children.add(child);
  if (::ptrace(PTRACE_SEIZE, child, 0, kTraceOptions) != 0) {
    throw cannot_trace(fmt::format("ptrace: {}", std::strerror(errno)));
  }
  ::ptrace(PTRACE_INTERRUPT, child, 0, 0);
  int status = children.wait_for_birth(child);
  write_all(gate[1], "!");
  for (const int end : gate) ::close(end);
  Tracee tracee(children, child);
  while (WIFSTOPPED(status) && status >> 16 != PTRACE_EVENT_EXEC) status = tracee.run();
  if (WIFSTOPPED(status)) {
    PLUMB_ASSERT(tracee.call().number == SYS_execve);
    return tracee;
  }
  if (WIFSIGNALED(status) || WEXITSTATUS(status) == kFilterFailed) {
    throw cannot_trace("the kernel refuses the seccomp filter or the trap for rdtsc");
  }
  throw cannot_start(invocation.words.at(0), WEXITSTATUS(status));
}

}  // namespace plumbline::supervisor
