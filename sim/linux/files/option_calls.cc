#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <algorithm>
#include <cerrno>
#include <cstddef>

#include "sim/linux/debug/option_names.h"
#include "sim/linux/files/machine_locks.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// The process whose lock blocks the thread's request, or 0. REQUIRES: its attempt was blocked.
ThreadId find_lock_holder(const Program& program, Thread& thread, const Call& call) {
  thread.store(thread.scratch, thread.load<struct flock>(call.args[2]));
  const long result = thread.attempt_next(call.with(1, F_GETLK).with(2, thread.scratch));
  thread.change_registers().rax = Tracee::kBlocked;
  const auto lock = thread.load<struct flock>(thread.scratch);
  return result == 0 && lock.l_type != F_UNLCK ? program.id_of(lock.l_pid) : 0;
}

// The kernel never sees a waiter, so it cannot find the cycle itself. Like Linux, this follows one
// waiting thread of each process, and gives up on a long chain.
bool closes_cycle_of_locks(const Program& program, const Thread& thread) {
  constexpr int kChainMax = 11;
  ThreadId holder = thread.lock_holder;
  for (int i = 0; i < kChainMax && holder != 0; ++i) {
    const auto waiter = std::ranges::find_if(program.threads, [&](const auto& entry) {
      const auto& [id, other] = entry;
      return other.process == holder && other.call().number == SYS_fcntl &&
             other.call().int_arg(1) == F_SETLKW &&
             program.scheduler.wait_of(id) == Event{Event::kFiles};
    });
    holder = waiter == program.threads.end() ? 0 : waiter->second.lock_holder;
    if (holder == thread.process) return true;
  }
  return false;
}

void change_lock(Program& program, Thread& thread, const Call& call) {
  const bool is_of_machine = MachineLocks::is_of_machine(program, thread, call.int_arg(0));
  const long result =
      is_of_machine ? program.machine_locks.change(program, thread, call) : thread.attempt(call);
  if (result == Tracee::kBlocked && call.number == SYS_fcntl && call.int_arg(1) == F_SETLKW) {
    if (!is_of_machine) thread.lock_holder = find_lock_holder(program, thread, call);
    fail_unless(!closes_cycle_of_locks(program, thread), EDEADLK);
  }
  if (result == Tracee::kBlocked) return program.scheduler.wait({Event::kFiles});
  if (result < 0) return program.scheduler.count_empty_poll();
  program.scheduler.wake({Event::kFiles});
}

// The kernel itself sends SIGIO to the owner, within the call that changes the file. Only one
// thread runs at a time, so the seed decides that moment.
void set_owner(Program& program, Thread& thread, const Call& call) {
  const ThreadId id = call.int_arg(2);
  if (id < 0 || (program.threads.contains(id) && program.threads.at(id).process != id))
    throw refused("fcntl with F_SETOWN for a group or a thread", "name one process");
  if (thread.attempt(call.with(2, id == 0 ? 0 : program.real_id(id))) == 0 && id != 0)
    program.threads.at(id).owns_files = true;
}

// Older kernels still name an owner that has ended.
void get_owner(const Program& program, Thread& thread, const Call& call) {
  const auto living_id = [&](pid_t real) {
    return program.threads.contains(program.id_of(real)) ? program.id_of(real) : 0;
  };
  const long result = thread.attempt(call);
  if (result > 0) thread.answer(living_id(static_cast<pid_t>(result)));
  if (result != 0 || call.int_arg(1) != F_GETOWN_EX) return;
  const Word address = call.args[2] + offsetof(f_owner_ex, pid);
  thread.store<pid_t>(address, living_id(thread.load<pid_t>(address)));
}

bool handle_fcntl(Program& program, Thread& thread, const Call& call) {
  switch (call.int_arg(1)) {
    case F_SETFL:
    case F_ADD_SEALS: break;
    case F_SETOWN: set_owner(program, thread, call); break;
    case F_GETOWN:
    case F_GETOWN_EX: get_owner(program, thread, call); break;
    case F_SET_RW_HINT: thread.answer(0); break;  // RocksDB gives it, for the wear of a disk
    case F_SETPIPE_SZ: wake_after_call(program, thread); break;
    case F_GETLK:
    case F_OFD_GETLK:
      if (MachineLocks::is_of_machine(program, thread, call.int_arg(0))) {
        program.machine_locks.query(program, thread, call);
      } else if (thread.attempt(call) == 0) {
        translate_id_at(program, thread, call.args[2] + offsetof(struct flock, l_pid));
      }
      break;
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_SETLK:
    case F_OFD_SETLKW: change_lock(program, thread, call); break;
    default: return false;
  }
  return true;
}

// The program has no terminal, so the kernel refuses the requests for one. FIOASYNC has their type.
void handle_ioctl(Program& program, Thread& thread, unsigned request) {
  if (_IOC_TYPE(request) == 'T') return;
  fail_and_log(program, thread, ENOTTY,
               refused("ioctl with " + name_of_ioctl(request), "it fails"));
}

}  // namespace

void wake_owners_of_files(Program& program) {
  for (const auto& [id, thread] : program.threads) {
    if (thread.owns_files && thread.is_pending(SIGIO)) program.interrupt_process(id);
  }
}

bool handle_option_call(Program& program, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_fcntl:
      if (!handle_fcntl(program, thread, call)) return false;
      break;
    case SYS_flock: change_lock(program, thread, call); break;
    case SYS_ioctl: handle_ioctl(program, thread, call.int_arg(1)); break;
    default: return false;
  }
  program.scheduler.count_glance();  // runtimes examine stderr before its first line
  return true;
}

}  // namespace plumbline::supervisor
