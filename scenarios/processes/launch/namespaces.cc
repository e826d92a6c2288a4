#include "scenarios/processes/launch/namespaces.h"

#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <vector>

#include "nodes/base/parse_number.h"
#include "scenarios/processes/launch/child_process.h"
#include "sim/linux/descriptors/close_from.h"

namespace plumbline::harness {
namespace {

// Unlike its id, the descriptor of a process never stands for another one.
// SYS_pidfd_open, which the archive's old headers lack. It is the same on x86-64 and arm64.
constexpr long kPidfdOpen = 434;

Descriptor open_process(pid_t id) {
  return Descriptor(static_cast<int>(::syscall(kPidfdOpen, id, 0)));
}

bool ends_within(int process, int milliseconds) {
  pollfd end{.fd = process, .events = POLLIN, .revents = 0};
  return ::poll(&end, 1, milliseconds) > 0;
}

[[noreturn]] void hold_until_end_of(int harness) {
  ::signal(SIGCHLD, SIG_IGN);  // the kernel then removes the orphans that end
  ::dup2(harness, 0);
  descriptors::close_from(1);
  while (!ends_within(0, -1)) {
  }
  ::_exit(0);
}

// Returns the processes that had not ended.
std::vector<Descriptor> signal_others(pid_t holder, int number) {
  const std::string own = "/proc/" + std::to_string(holder) + "/ns/pid";
  std::vector<Descriptor> found;
  std::error_code gone;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", gone)) {
    const pid_t id = parse_number<pid_t>(entry.path().filename().string()).value_or(holder);
    Descriptor process = open_process(id);
    if (id == holder || !std::filesystem::equivalent(entry.path() / "ns/pid", own, gone)) continue;
    if (ends_within(process.get(), 0)) continue;
    if (::syscall(SYS_pidfd_send_signal, process.get(), number, nullptr, 0) == 0)
      found.push_back(std::move(process));
  }
  return found;
}

Status run_shell(const std::string& script, int namespaces, bool is_on_host) {
  const Descriptor memory(::memfd_create("output", MFD_CLOEXEC));
  const std::string output = memory.path();
  const auto shell =
      ChildProcess::start({.program = "/bin/sh",
                           .arguments = {"-ec", "PATH=$PATH:/usr/sbin:/sbin\n" + script},
                           .output = output,
                           .namespaces = namespaces,
                           .is_on_host = is_on_host,
                           .folder = "/"});
  if (!shell) return shell.error();
  const ProcessEnd end = (*shell)->wait();
  if (end.code == 0) return {};
  std::string printed;
  std::getline(std::ifstream(output), printed);
  return Error{Errc::kIo, printed.empty() ? end.text() : printed};
}

// The standard input may be a socket that the harness has inherited.
bool has_socket(const std::filesystem::path& process) {
  std::error_code gone;
  for (std::filesystem::directory_iterator at(process / "fd", gone), end; at != end;
       at.increment(gone)) {
    if (at->path().filename() != "0" && at->is_socket(gone)) return true;
  }
  return false;
}

}  // namespace

Error system_failure(const std::string& what) {
  return {Errc::kIo, what + ": " + std::strerror(errno)};
}

Status run_script(const std::string& script, int namespaces) {
  return run_shell(script, namespaces, false);
}

Status Namespaces::run_on_host(const std::string& script) const {
  return run_shell(script, descriptor(), true);
}

std::vector<pid_t> Namespaces::find_servers() const {
  std::vector<pid_t> all;
  std::vector<pid_t> with_socket;
  std::error_code gone;
  const auto processes = std::filesystem::path("/proc") / std::to_string(holder_) / "root" / "proc";
  for (const auto& entry : std::filesystem::directory_iterator(processes, gone)) {
    const std::optional<pid_t> id = parse_number<pid_t>(entry.path().filename().string());
    if (id) all.push_back(*id);
    if (id && has_socket(entry.path())) with_socket.push_back(*id);
  }
  return with_socket.empty() ? all : with_socket;
}

Namespaces::Namespaces(pid_t holder) : holder_(holder), descriptor_(open_process(holder)) {}

Result<std::unique_ptr<Namespaces>> Namespaces::open(Network network) {
  return open_with(network == Network::kOwn ? CLONE_NEWNET : 0);
}

Result<std::unique_ptr<Namespaces>> Namespaces::open_host() {
  return open_with(CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWUTS);
}

Result<std::unique_ptr<Namespaces>> Namespaces::open_with(long further_flags) {
  const Descriptor harness = open_process(::getpid());
  const long flags = CLONE_NEWPID | CLONE_NEWIPC | further_flags;
  const long id = harness.get() < 0 ? -1 : ::syscall(SYS_clone, flags | SIGCHLD, 0, 0, 0, 0);
  if (id < 0) return system_failure("cannot create namespaces");
  if (id == 0) hold_until_end_of(harness.get());
  std::unique_ptr<Namespaces> made(new Namespaces(static_cast<pid_t>(id)));
  // Without a descriptor, commands for these namespaces would run in those of the machine.
  if (made->descriptor() < 0) return system_failure("cannot open namespaces");
  return made;
}

Namespaces::~Namespaces() {
  ::kill(holder_, SIGKILL);
  while (::waitpid(holder_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

void Namespaces::signal_all(int number) const { signal_others(holder_, number); }

// A process may have forked meanwhile.
void Namespaces::kill_all() const {
  for (;;) {
    const std::vector<Descriptor> killed = signal_others(holder_, SIGKILL);
    if (killed.empty()) return;
    for (const Descriptor& process : killed) ends_within(process.get(), -1);
  }
}

}  // namespace plumbline::harness
