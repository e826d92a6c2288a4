#include "sim/linux/hosts/supervisor_process.h"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>

#include "nodes/base/assert.h"
#include "sim/linux/descriptors/close_from.h"
#include "sim/linux/protocol/process_notes.h"
#include "sim/linux/supervisor/supervisor.h"
#include "sim/simulated_code.h"

namespace plumbline::hosts {
namespace {

void become_supervisor(int socket) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setsid();
  ::dup2(::dup(socket), STDIN_FILENO);
  descriptors::close_from(3);
  rlimit memory{};  // a seed limits its own
  ::getrlimit(RLIMIT_AS, &memory);
  memory.rlim_cur = memory.rlim_max;
  ::setrlimit(RLIMIT_AS, &memory);
  ::execl("/proc/self/exe", "plumbline", supervisor::kSuperviseHostsCommand.data(), nullptr);
  ::raise(SIGKILL);  // the seed's handlers of an exit must not run
}

supervisor::Stopped explain_end(pid_t child) {
  siginfo_t end{};
  if (child > 0) TEMP_FAILURE_RETRY(::waitid(P_PID, child, &end, WEXITED | WNOWAIT));
  if (end.si_pid == 0) return {"cannot-start", "cannot start the supervisor; use fewer --jobs"};
  if (end.si_code == CLD_KILLED && (end.si_status == SIGKILL || end.si_status == SIGTERM))
    return supervisor::killed_from_outside(end.si_status);
  const std::string cause = end.si_code == CLD_EXITED ? "status " : "signal ";
  return {"cannot-trace", "the supervisor ended with " + cause + std::to_string(end.si_status) +
                              "; report this as a bug of Plumbline"};
}

bool ends_answer(const Note& note) {
  using supervisor::process_note::ToSimulator;
  return ToSimulator::holds<supervisor::process_note::Done>(note) ||
         ToSimulator::holds<supervisor::process_note::AllStacks>(note) ||
         ToSimulator::holds<supervisor::Stopped>(note);
}

}  // namespace

SupervisorProcess::SupervisorProcess() {
  const sim::OutsideScope outside;
  int ends[2] = {};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return;
  id_ = ::fork();
  if (id_ == 0) become_supervisor(ends[1]);
  ::close(ends[1]);
  socket_ = ends[0];
}

SupervisorProcess::~SupervisorProcess() {
  const sim::OutsideScope outside;
  // The supervisor now ends and reaps its programs, whose CPU time then counts for the seed.
  ::shutdown(socket_, SHUT_RDWR);
  ::close(socket_);
  if (id_ > 0) TEMP_FAILURE_RETRY(::waitpid(id_, nullptr, 0));
}

std::vector<Note> SupervisorProcess::exchange(const std::vector<Note>& notes) const {
  const sim::OutsideScope outside;
  supervisor::send_notes(socket_, notes);
  std::vector<Note> answer = supervisor::receive_notes(socket_);
  core_.follow(id_);
  if (answer.empty()) return {supervisor::process_note::ToSimulator::encode(explain_end(id_))};
  PLUMB_ASSERT(ends_answer(answer.back()), "the supervisor's answer is incomplete");
  return answer;
}

}  // namespace plumbline::hosts
