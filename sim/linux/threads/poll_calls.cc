#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

constexpr int kEventsMax = 4096;

bool is_epoll(const Call& call) {
  return call.number == SYS_epoll_wait || call.number == SYS_epoll_pwait ||
         call.number == kEpollPwait2;
}

// Three calls reduce their timeout by the time that has passed.
void store_time_left(const Program& program, const Thread& thread, std::optional<Nanos> deadline) {
  if (!deadline) return;
  const Call call = thread.call();
  const Nanos left = time_left(program, *deadline);
  try {
    if (call.number == SYS_select) store_time(thread, call.args[4], left, 1000);
    if (call.number == SYS_pselect6) store_time(thread, call.args[4], left);
    if (call.number == SYS_ppoll) store_time(thread, call.args[2], left);
  } catch (const BadAddress&) {
    return;  // the kernel also accepts a timeout in read-only memory
  }
}

void answer_timeout(Thread& thread, const Call& call) {
  thread.answer(call.number == SYS_rt_sigtimedwait ? -EAGAIN : 0);
  if (call.number != SYS_select && call.number != SYS_pselect6) return;
  const std::string empty_set((call.int_arg(0) + 63L) / 64 * 8, '\0');
  for (const Word set : {call.args[1], call.args[2], call.args[3]}) {
    if (set != 0) thread.write(set, empty_set);
  }
}

std::vector<pollfd> files_of_select(const Thread& thread, const Call& call) {
  std::vector<pollfd> files;
  for (int index = 0; const short event : std::initializer_list<short>{POLLIN, POLLOUT, POLLPRI}) {
    if (call.args[++index] == 0) continue;
    std::string set((call.int_arg(0) + 7) / 8, '\0');
    thread.read(call.args[index], set.data(), set.size());
    for (int file = 0; file < call.int_arg(0); ++file) {
      if (set[file / 8] >> file % 8 & 1) files.push_back({file, event, 0});
    }
  }
  return files;
}

// REQUIRES: the kernel has accepted the call.
std::vector<pollfd> files_of(const Thread& thread, const Call& call) {
  if (is_epoll(call)) return {{call.int_arg(0), POLLIN, 0}};
  switch (call.number) {
    case SYS_poll:
    case SYS_ppoll: {
      std::vector<pollfd> files(call.int_arg(1));
      thread.read(call.args[0], files.data(), files.size() * sizeof(pollfd));
      return files;
    }
    case SYS_select:
    case SYS_pselect6: return files_of_select(thread, call);
    default: return {};
  }
}

// Collects the events of an epoll in the thread's place, and returns their number or -1.
int give_events(Program& program, Thread& thread, const Call& call) {
  epoll_event events[kEventsMax];
  const int count = ::epoll_wait(program.copy_of(thread, call.int_arg(0))->get(), events,
                                 std::min(call.int_arg(2), kEventsMax), 0);
  if (count <= 0) return count;
  thread.write(call.args[1], {reinterpret_cast<const char*>(events), count * sizeof(epoll_event)});
  thread.answer(count);
  return count;
}

// Servers wait in epoll most of the time. On a host that takes one stop, where attempts take four.
bool wait_without_attempt(Program& program, Thread& thread, const Call& endless,
                          std::optional<Nanos> deadline) {
  if (program.host == nullptr || program.host->has_signalfd || !is_epoll(endless)) return false;
  const int count = give_events(program, thread, endless);
  if (count > 0) program.scheduler.count_glance(Scheduler::kEmptyPoll);
  if (count != 0) return count > 0;
  wait_for_files(program, thread, files_of(thread, endless), deadline);
  fail_after_stop(program, thread, deadline);
  thread.on_wake = [=, &program, &thread](WokenBy cause) {
    if (cause == WokenBy::kDeadline) return thread.answer(0);
    if (!program.host->has_signalfd && give_events(program, thread, endless) > 0) return;
    if (thread.attempt(endless) == Tracee::kBlocked) thread.poll_deadline = deadline;
  };
  return true;
}

// `endless` is the thread's call without its timeout, so that the kernel's clock plays no part.
// Returns the result of the attempt.
long handle_poll(Program& program, Thread& thread, const Call& endless,
                 std::optional<Nanos> deadline, bool unblocks_signals) {
  if (thread.poll_deadline) deadline = std::exchange(thread.poll_deadline, {});
  if (!unblocks_signals && wait_without_attempt(program, thread, endless, deadline)) return 0;
  const long result = thread.attempt(endless);
  if (result != Tracee::kBlocked) {
    // Some runtimes poll stderr before each write.
    program.scheduler.count_glance(Scheduler::kEmptyPoll);
  } else if (!unblocks_signals || !thread.has_signal()) {
    wait_for_files(program, thread,
                   program.host != nullptr ? files_of(thread, endless) : std::vector<pollfd>(),
                   deadline);
    if (is_epoll(endless) || endless.number == SYS_rt_sigtimedwait)
      fail_after_stop(program, thread, deadline);
    thread.on_wake = [&program, &thread, deadline](WokenBy cause) {
      store_time_left(program, thread, deadline);
      if (cause == WokenBy::kDeadline) return answer_timeout(thread, thread.call());
      thread.poll_deadline = deadline;
    };
  }
  return result;
}

void wait_for_signal(Program& program, Thread& thread, const Call& call) {
  const Call endless = call.with(1, thread.scratch).with(2, 0);
  if (handle_poll(program, thread, endless, load_timeout(program, thread, call.args[2]), false) < 0)
    return;
  auto info = thread.load<siginfo_t>(thread.scratch);
  translate_signal(program, info);
  thread.store(call.args[1], info);
}

}  // namespace

void wait_for_files(Program& program, Thread& thread, const std::vector<pollfd>& files,
                    std::optional<Nanos> deadline) {
  if (program.host == nullptr) return program.scheduler.wait({Event::kFiles}, deadline);
  program.scheduler.wait({Event::kReady, thread.id}, deadline);
  if (deadline && deadline <= program.scheduler.now()) return;
  for (const pollfd& file : files) {
    if (file.fd >= 0) program.watches.add(thread.id, program.copy_of(thread, file.fd), file.events);
  }
}

void fail_after_stop(const Program& program, Thread& thread, std::optional<Nanos> deadline) {
  if (!deadline || deadline > program.scheduler.now()) thread.result_after_stop = -EINTR;
}

int borrow_descriptor(Program& program, const Thread& thread, int descriptor) {
  return ::dup(program.copy_of(thread, descriptor)->get());
}

bool handle_poll_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const auto poll_ms = [&](int index, Word mask) {
    std::optional<Nanos> deadline;
    if (const Nanos ms = call.int_arg(index); ms >= 0)
      deadline = program.scheduler.now() + (ms > 0 ? ms * 1'000'000 + kTimerSlack : 0);
    handle_poll(program, thread, call.with(index, -1), deadline, mask != 0);
  };
  const auto poll_timespec = [&](int index, Word mask, Nanos unit = 1) {
    handle_poll(program, thread, call.with(index, 0),
                load_timeout(program, thread, args[index], unit), mask != 0);
  };
  switch (call.number) {
    case SYS_poll: poll_ms(2, 0); break;
    case SYS_epoll_wait: poll_ms(3, 0); break;
    case SYS_epoll_pwait: poll_ms(3, args[4]); break;
    case kEpollPwait2: poll_timespec(3, args[4]); break;
    case SYS_ppoll: poll_timespec(2, args[3]); break;
    case SYS_select: poll_timespec(4, 0, 1000); break;
    case SYS_pselect6: poll_timespec(4, args[5]); break;
    case SYS_rt_sigtimedwait: wait_for_signal(program, thread, call); break;
    case SYS_pause:
    case SYS_rt_sigsuspend: handle_poll(program, thread, call, {}, true); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
