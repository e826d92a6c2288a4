#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/syscall.h>

#include <cerrno>
#include <utility>

#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"

namespace plumbline::supervisor {
namespace {

// The kernel has recorded its own times and ids.
void show_owner(const Thread& thread, ipc_perm& rights) {
  rights.uid = rights.cuid = thread.settings.user.effective;
  rights.gid = rights.cgid = thread.settings.group.effective;
}

void control_memory(const Program& program, Thread& thread, const Call& call) {
  const int command = call.int_arg(1);
  if (thread.attempt(call) < 0 || (command != IPC_STAT && command != SHM_STAT)) return;
  auto status = thread.load<shmid_ds>(call.args[2]);
  show_owner(thread, status.shm_perm);
  status.shm_atime = status.shm_dtime = status.shm_ctime = 1;
  const auto& copied = program.host->kernel.copied_segments;
  const int id = command == IPC_STAT ? call.int_arg(0) : static_cast<int>(thread.registers().rax);
  const SegmentUsers before_fork = copied.contains(id) ? copied.at(id) : SegmentUsers();
  const ThreadId maker = program.id_of(status.shm_cpid), last = program.id_of(status.shm_lpid);
  status.shm_cpid = maker != 0 ? maker : before_fork.maker;
  status.shm_lpid = last != 0 ? last : before_fork.last;
  thread.store(call.args[2], status);
}

void control_semaphores(Program& program, Thread& thread, const Call& call) {
  const int command = call.int_arg(2);
  if (command == GETNCNT || command == GETZCNT)
    throw refused("semctl to count the waiting threads", "use `plumbline real`");
  const long result = thread.attempt(call);
  if (result < 0) return;
  program.scheduler.wake({Event::kFiles});
  if (command == GETPID) thread.answer(program.id_of(static_cast<pid_t>(result)));
  if (command != IPC_STAT && command != SEM_STAT) return;
  auto status = thread.load<semid_ds>(call.args[3]);
  show_owner(thread, status.sem_perm);
  status.sem_otime = status.sem_otime != 0;
  status.sem_ctime = 1;
  thread.store(call.args[3], status);
}

void change_semaphores(Program& program, Thread& thread, const Call& call, Word timeout) {
  std::optional<Nanos> deadline = std::exchange(thread.poll_deadline, {});
  if (!deadline) deadline = load_timeout(program, thread, timeout);
  const long result = thread.attempt(call.with(3, 0));
  if (result == 0) program.scheduler.wake({Event::kFiles});
  if (result != Tracee::kBlocked) return;
  program.scheduler.wait({Event::kFiles}, deadline);
  fail_after_stop(program, thread, deadline);
  thread.on_wake = [&thread, deadline, set = call.int_arg(0)](WokenBy cause) {
    if (::semctl(set, 0, GETVAL) < 0 && errno == EINVAL) return thread.answer(-EIDRM);
    if (cause == WokenBy::kDeadline) return thread.answer(-EAGAIN);
    thread.poll_deadline = deadline;
  };
}

}  // namespace

bool handle_ipc_call(Program& program, Thread& thread, const Call& call) {
  KernelState& kernel = program.host->kernel;
  switch (call.number) {
    case SYS_shmget:
      kernel.last_segment = std::max(kernel.last_segment, static_cast<int>(thread.attempt(call)));
      break;
    case SYS_shmat:
    case SYS_shmdt: break;
    case SYS_semget: kernel.has_semaphores = true; break;
    case SYS_shmctl: control_memory(program, thread, call); break;
    case SYS_semctl: control_semaphores(program, thread, call); break;
    case SYS_semop: change_semaphores(program, thread, call, 0); break;
    case SYS_semtimedop: change_semaphores(program, thread, call, call.args[3]); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
