#include "scenarios/processes/launch/child_process.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <filesystem>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "sim/linux/descriptors/close_from.h"
#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/descriptors/exec_words.h"
#include "sim/linux/inputs/mounts.h"

extern char** environ;

namespace plumbline::harness {
namespace {

// What the child needs, made before the fork: between fork and exec nothing may allocate, for other
// threads of ours may hold any lock.
struct Prepared {
  std::vector<char*> arguments;
  std::vector<char*> environment;
  int output = -1;
  int report = -1;   // errno of a failed exec goes there
  pid_t parent = 0;  // as the child sees it
  int namespaces = -1;
  int channel = -1;
  int input = -1;
  const char* folder_on_host = nullptr;
  const char* only_writable_folder = nullptr;
};

std::vector<char*> environment_with(const std::vector<std::string>& added) {
  std::vector<char*> kept;
  for (const std::string& variable : added) kept.push_back(const_cast<char*>(variable.c_str()));
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view name(*variable, std::string_view(*variable).find('=') + 1);
    const auto overrides = [name](const std::string& one) { return one.starts_with(name); };
    if (!name.starts_with("PLUMBLINE_") && std::ranges::none_of(added, overrides))
      kept.push_back(*variable);
  }
  kept.push_back(nullptr);
  return kept;
}

[[noreturn]] void report_and_leave(int report) {
  const int failed = errno;
  [[maybe_unused]] const ssize_t written = ::write(report, &failed, sizeof failed);
  ::_exit(127);
}

[[noreturn]] void become(const Prepared& prepared, const char* program) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != prepared.parent) ::_exit(127);  // it died before it could be asked for
  for (int number = 1; number < NSIG; ++number) ::signal(number, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if (prepared.namespaces >= 0 && ::setns(prepared.namespaces, CLONE_NEWNET | CLONE_NEWIPC) != 0)
    report_and_leave(prepared.report);
  // Other mounts come with another working directory.
  if (prepared.folder_on_host != nullptr &&
      (::setns(prepared.namespaces, CLONE_NEWNS | CLONE_NEWUTS) != 0 ||
       ::chdir(prepared.folder_on_host) != 0))
    report_and_leave(prepared.report);
  if (prepared.only_writable_folder != nullptr &&
      !inputs::make_files_read_only(prepared.only_writable_folder))
    report_and_leave(prepared.report);
  if (prepared.input >= 0) ::dup2(prepared.input, STDIN_FILENO);
  ::dup2(prepared.channel >= 0 ? prepared.channel : prepared.output, STDOUT_FILENO);
  ::dup2(prepared.output, STDERR_FILENO);
  const int report = ::dup2(prepared.report, 3);
  ::fcntl(report, F_SETFD, FD_CLOEXEC);
  descriptors::close_from(4);
  ::execve(program, prepared.arguments.data(), prepared.environment.data());
  report_and_leave(report);
}

// A process cannot enter a PID namespace, but only be born in it.
pid_t fork_into(int namespaces) {
  if (namespaces < 0) return ::fork();
  const Descriptor own(::open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC));
  const pid_t id = own.get() >= 0 && ::setns(namespaces, CLONE_NEWPID) == 0 ? ::fork() : -1;
  if (id != 0) ::setns(own.get(), CLONE_NEWPID);
  return id;
}

Error failure(const std::string& what, int number) {
  const Errc code = number == ENOENT ? Errc::kNotFound : Errc::kIo;
  return {code, what + ": " + std::strerror(number)};
}

// Above the numbers that the child puts its own to.
int raised(int descriptor) {
  const int high = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 16);
  ::close(descriptor);
  return high;
}

}  // namespace

ProcessEnd ProcessEnd::of_status(int status) {
  if (WIFSIGNALED(status)) return {.by_signal = true, .code = WTERMSIG(status)};
  return {.code = WEXITSTATUS(status)};
}

std::string ProcessEnd::text() const {
  if (!by_signal) return "exit code " + std::to_string(code);
  return "signal " + std::to_string(code) + " (" + ::strsignal(code) + ")";
}

Result<std::unique_ptr<ChildProcess>> ChildProcess::start(const ChildOptions& options) {
  Prepared prepared;
  prepared.arguments = descriptors::pointers_to(options.arguments);
  prepared.arguments.insert(prepared.arguments.begin(), const_cast<char*>(options.program.c_str()));
  prepared.environment = environment_with(options.environment);
  prepared.namespaces = options.namespaces;
  prepared.channel = options.channel;
  prepared.input = options.input >= 0 ? options.input : options.channel;
  std::error_code unknown;
  const std::string folder =
      options.folder.empty() ? std::filesystem::current_path(unknown).string() : options.folder;
  if (options.is_on_host) prepared.folder_on_host = unknown ? "/" : folder.c_str();
  if (!options.only_writable_folder.empty())
    prepared.only_writable_folder = options.only_writable_folder.c_str();
  const int output =
      ::open(options.output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (output < 0) return failure("cannot write " + options.output, errno);
  prepared.output = raised(output);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return failure("cannot open a pipe", errno);
  prepared.report = raised(ends[1]);
  prepared.parent = options.namespaces < 0 ? ::getpid() : 0;
  const pid_t id = fork_into(options.namespaces);
  if (id == 0) become(prepared, options.program.c_str());
  const int fork_failed = errno;
  ::close(prepared.output);
  ::close(prepared.report);
  int exec_failed = 0;
  const ssize_t got = id < 0 ? 0 : ::read(ends[0], &exec_failed, sizeof exec_failed);
  ::close(ends[0]);
  if (id < 0) return failure("cannot start " + options.program, fork_failed);
  std::unique_ptr<ChildProcess> child(new ChildProcess(id));
  if (got > 0) return failure("cannot start " + options.program, exec_failed);
  return child;
}

ChildProcess::~ChildProcess() {
  if (ended()) return;
  signal(SIGKILL);
  wait();
}

void ChildProcess::signal(int number) {
  if (!ended()) ::kill(id_, number);
}

std::optional<ProcessEnd> ChildProcess::ended() {
  int status = 0;
  if (!end_ && ::waitpid(id_, &status, WNOHANG) == id_) end_ = ProcessEnd::of_status(status);
  return end_;
}

ProcessEnd ChildProcess::wait() {
  int status = 0;
  while (!end_) {
    if (::waitpid(id_, &status, 0) == id_) end_ = ProcessEnd::of_status(status);
  }
  return *end_;
}

}  // namespace plumbline::harness
