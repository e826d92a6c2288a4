#include "sim/linux/park/keeper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>
#include <tuple>

#include "sim/linux/protocol/process_notes.h"

namespace plumbline::supervisor::park {
namespace {

Stopped explain_end(int status) {
  if (WIFSIGNALED(status) && (WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM))
    return killed_from_outside(WTERMSIG(status));
  const std::string cause = WIFEXITED(status) ? "status " + std::to_string(WEXITSTATUS(status))
                                              : "signal " + std::to_string(WTERMSIG(status));
  return {"cannot-trace",
          "the supervisor ended with " + cause + "; report this as a bug of Plumbline"};
}

Descriptor watch_children() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  sigset_t signals{};
  ::sigaddset(&signals, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  // The stops of the copies are of no interest.
  struct sigaction action{};
  action.sa_handler = SIG_DFL;
  action.sa_flags = SA_NOCLDSTOP;
  ::sigaction(SIGCHLD, &action, nullptr);
  return Descriptor(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
}

}  // namespace

void begin_group(int lifeline) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::signal(SIGCHLD, SIG_DFL);
  const pid_t child = ::fork();
  if (child == 0) {
    ::setpgid(0, 0);
    ::fcntl(lifeline, F_SETOWN, -::getpid());
    ::fcntl(lifeline, F_SETSIG, SIGKILL);
    ::fcntl(lifeline, F_SETFL, O_ASYNC);
    ::close(lifeline);
    return;
  }
  ::close(STDIN_FILENO);
  while (::waitpid(-1, nullptr, __WALL) > 0 || errno == EINTR) continue;
  ::_exit(0);
}

Keeper::Keeper() : ends_of_children_(watch_children()) {
  int ends[2] = {-1, -1};
  ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends);
  socket_ = Descriptor(ends[0]);
  sending_end_ = Descriptor(ends[1]);
}

Keeper::Keeper(Descriptor socket)
    : socket_(std::move(socket)), ends_of_children_(watch_children()) {}

KeeperAddress Keeper::address() const {
  struct stat file{};
  ::fstat(sending_end_.get(), &file);
  return {::getpid(), sending_end_.get(), file.st_ino};
}

void Keeper::reap() {
  signalfd_siginfo signal{};
  std::ignore = ::read(ends_of_children_.get(), &signal, sizeof signal);
  int status = 0;
  for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG | __WALL)) > 0;) {
    const auto connection = connections_.extract(child);
    if (connection && status != 0)
      send_notes(connection.mapped().get(),
                 {process_note::ToSimulator::encode(explain_end(status))});
  }
}

KeeperCall Keeper::next_call() {
  for (;;) {
    pollfd inputs[] = {{socket_.get(), POLLIN, 0}, {ends_of_children_.get(), POLLIN, 0}};
    ::poll(inputs, 2, -1);
    reap();
    if (inputs[0].revents == 0) continue;
    std::optional<KeeperCall> call = receive_call(socket_);
    if (!call || call->purpose == KeeperCall::Purpose::kEnd) ::_exit(0);
    return std::move(*call);
  }
}

bool Keeper::fork(Descriptor connection) {
  const pid_t child = ::fork();
  if (child == 0) ::dup2(connection.get(), STDIN_FILENO);
  if (child > 0) connections_[child] = std::move(connection);
  return child == 0;
}

}  // namespace plumbline::supervisor::park
