#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <algorithm>
#include <bit>
#include <cerrno>
#include <csignal>
#include <utility>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

int add_timer(Program& program, const SignalTimer& timer) {
  const int id = program.timers.empty() ? 0 : std::max(program.timers.rbegin()->first + 1, 0);
  program.timers[id] = timer;
  return id;
}

SignalTimer& alarm_of(Program& program, const Thread& thread, int which) {
  fail_unless(which >= ITIMER_REAL && which <= ITIMER_PROF, EINVAL);
  constexpr int kSignals[] = {SIGALRM, SIGVTALRM, SIGPROF};
  const int clock = absolute_clock(
      program, thread, which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID);
  const SignalTimer unset{thread.process, kSignals[which], {}, 0, SignalTimer::kAlarm, clock};
  return program.timers.try_emplace(-3 * thread.process - which, unset).first->second;
}

Nanos now_of(const Program& program, const SignalTimer& timer) {
  return timer.clock < 0 ? read_cpu_clock(program, timer.clock) : program.scheduler.now();
}

SignalTimer& posix_timer(Program& program, const Thread& thread, int id) {
  fail_unless(
      id >= 0 && program.timers.contains(id) && program.timers.at(id).process == thread.process,
      EINVAL);
  return program.timers.at(id);
}

SignalTimer& timerfd_at(Program& program, const Thread& thread, int descriptor) {
  SignalTimer* const timer =
      find_timerfd(program, program.streams.look_up(thread.tid(), descriptor));
  if (timer != nullptr) return *timer;
  throw CallError{::access(thread.path_of(descriptor).c_str(), F_OK) == 0 ? EINVAL : EBADF};
}

Nanos unit_of(const SignalTimer& timer) { return timer.kind == SignalTimer::kAlarm ? 1000 : 1; }

// Only a timer that is off reports 0.
Nanos remainder_of(const Program& program, const SignalTimer& timer) {
  return timer.deadline ? std::max(*timer.deadline - now_of(program, timer), unit_of(timer)) : 0;
}

void get_timer(const Program& program, const Thread& thread, const SignalTimer& timer, Word into) {
  if (into == 0) return;
  store_time(thread, into, timer.interval, unit_of(timer));
  store_time(thread, into + sizeof(timespec), remainder_of(program, timer), unit_of(timer));
}

void set_timer(const Program& program, const Thread& thread, SignalTimer& timer, bool is_absolute,
               Word setting, Word previous) {
  const Nanos interval = load_time(thread, setting, unit_of(timer));
  const Nanos time = load_time(thread, setting + sizeof(timespec), unit_of(timer));
  get_timer(program, thread, timer, previous);
  timer.interval = interval;
  timer.follows_wall_clock = is_absolute && is_wall_clock(timer.clock);
  const Nanos offset = timer.clock < 0 ? 0 : offset_of(program, thread, timer.clock);
  timer.deadline = time + (is_absolute ? -offset : now_of(program, timer));
  if (time == 0) timer.deadline.reset();
}

long set_alarm(Program& program, const Thread& thread, unsigned seconds) {
  SignalTimer& timer = alarm_of(program, thread, ITIMER_REAL);
  const Nanos left = remainder_of(program, timer);
  timer.interval = 0;
  timer.deadline = program.scheduler.now() + seconds * kSecond;
  if (seconds == 0) timer.deadline.reset();
  return left == 0 ? 0 : std::max<long>((left + kSecond / 2) / kSecond, 1);
}

void create_posix_timer(Program& program, const Thread& thread, const Call& call) {
  SignalTimer timer{.process = thread.process,
                    .signal = SIGALRM,
                    .clock = absolute_clock(program, thread, call.int_arg(0))};
  if (timer.clock >= 0) offset_of(program, thread, timer.clock);
  if (call.args[1] != 0) {
    const auto event = thread.load<sigevent>(call.args[1]);
    timer.signal = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo;
    timer.value = std::bit_cast<Word>(event.sigev_value);
    if (event.sigev_notify == SIGEV_THREAD_ID) timer.thread = event._sigev_un._tid;
  }
  fail_unless(timer.signal >= 0 && timer.signal < NSIG, EINVAL);
  if (timer.signal == SIGKILL || timer.signal == SIGSTOP)
    throw refused("timer_create with SIGKILL or SIGSTOP", "use another signal");
  thread.store(call.args[2], add_timer(program, timer));
}

void send_timer_signal(Program& program, int id, SignalTimer& timer, Word expirations) {
  const auto found = program.threads.find(timer.thread != 0 ? timer.thread : timer.process);
  if (timer.signal == 0 || found == program.threads.end()) return;
  const Thread& receiver = found->second;
  if (timer.expirations > 0 && receiver.is_pending(timer.signal)) {
    timer.expirations += expirations;
    return;
  }
  timer.expirations = expirations;
  siginfo_t info{.si_signo = timer.signal, .si_code = SI_TIMER};
  info.si_timerid = id;
  info.si_value = std::bit_cast<sigval>(timer.value);
  const pid_t process = program.real_id(timer.process);
  if (timer.thread != 0) {
    ::syscall(SYS_rt_tgsigqueueinfo, process, receiver.tid(), timer.signal, &info);
    program.interrupt(receiver);
  } else {
    ::syscall(SYS_rt_sigqueueinfo, process, timer.signal, &info);
    program.interrupt_process(timer.process);
  }
}

// A timerfd is a pipe, so the kernel polls, duplicates and closes it. The pipe has eight bytes
// while the timer has expirations, and a read replaces them by their number.
std::string path_of_pipe(const SignalTimer& timer) {
  return fmt::format("/proc/{}/fd/{}", ::getpid(), timer.writing_end);
}

bool is_closed(const SignalTimer& timer) {
  pollfd end{timer.writing_end, 0, 0};
  return ::poll(&end, 1, 0) > 0;
}

long create_timerfd(Program& program, Thread& thread, int clock, Word flags) {
  offset_of(program, thread, clock);
  fail_unless((flags & ~Word{TFD_NONBLOCK | TFD_CLOEXEC}) == 0, EINVAL);
  std::erase_if(program.timers, [](const auto& entry) {
    return is_closed(entry.second) && ::close(entry.second.writing_end) == 0;
  });
  int ends[2] = {};
  struct stat file{};
  fail_unless(::pipe2(ends, O_CLOEXEC) == 0 && ::fstat(ends[0], &file) == 0, ENFILE);
  ::close(ends[0]);
  const SignalTimer timer{.kind = SignalTimer::kDescriptor,
                          .clock = clock,
                          .writing_end = ends[1],
                          .pipe = file.st_ino};
  add_timer(program, timer);
  const long result = thread.attempt({SYS_open, {pass_text(thread, path_of_pipe(timer)), flags}});
  if (result == -EACCES) throw refused("timerfd_create as another user", "keep the user");
  return result;
}

void set_timerfd(Program& program, const Thread& thread, const Call& call) {
  if (call.args[1] & TFD_TIMER_CANCEL_ON_SET)
    warn_once(program, refused("timerfd_settime with TFD_TIMER_CANCEL_ON_SET",
                               "a jump of the clock cancels nothing")
                           .text);
  SignalTimer& timer = timerfd_at(program, thread, call.int_arg(0));
  set_timer(program, thread, timer, call.args[1] & TFD_TIMER_ABSTIME, call.args[2], call.args[3]);
  if (std::exchange(timer.expirations, 0) == 0) return;
  const Descriptor reading_end(::open(path_of_pipe(timer).c_str(), O_RDONLY | O_NONBLOCK));
  Word bytes = 0;
  fail_unless(::read(reading_end.get(), &bytes, sizeof bytes) > 0, ENFILE);
}

void expire_timerfd(SignalTimer& timer, Word expirations) {
  if (is_closed(timer)) return timer.deadline.reset();
  if (timer.expirations == 0) write_all(timer.writing_end, std::string(sizeof(Word), '\0'));
  timer.expirations += expirations;
}

}  // namespace

SignalTimer* find_timerfd(Program& program, const OpenFile& file) {
  for (auto& [id, timer] : program.timers) {
    if (timer.kind == SignalTimer::kDescriptor && timer.pipe == file.pipe) return &timer;
  }
  return nullptr;
}

void fire_timers(Program& program) {
  for (auto& [id, timer] : program.timers) {
    if (!timer.deadline) continue;
    const Nanos now = now_of(program, timer);
    if (*timer.deadline + kTimerSlack > now) continue;
    const Nanos expirations =
        1 + (timer.interval > 0 ? (now - *timer.deadline) / timer.interval : 0);
    *timer.deadline += expirations * timer.interval;
    if (timer.interval == 0) timer.deadline.reset();
    switch (timer.kind) {
      case SignalTimer::kPosix: send_timer_signal(program, id, timer, expirations); break;
      case SignalTimer::kAlarm: signal_process(program, timer.process, timer.signal); break;
      case SignalTimer::kDescriptor: expire_timerfd(timer, expirations); break;
    }
    program.scheduler.wake({Event::kFiles});
  }
}

bool handle_timer_call(Program& program, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const int id = call.int_arg(0);
  long result = 0;
  switch (call.number) {
    case SYS_alarm: result = set_alarm(program, thread, id); break;
    case SYS_getitimer: get_timer(program, thread, alarm_of(program, thread, id), args[1]); break;
    case SYS_setitimer:
      set_timer(program, thread, alarm_of(program, thread, id), false, args[1], args[2]);
      break;
    case SYS_timer_create: create_posix_timer(program, thread, call); break;
    case SYS_timer_gettime:
      get_timer(program, thread, posix_timer(program, thread, id), args[1]);
      break;
    case SYS_timer_settime:
      set_timer(program, thread, posix_timer(program, thread, id), args[1] & TIMER_ABSTIME, args[2],
                args[3]);
      break;
    case SYS_timer_getoverrun: result = posix_timer(program, thread, id).overrun; break;
    case SYS_timer_delete:
      posix_timer(program, thread, id);
      program.timers.erase(id);
      break;
    case SYS_timerfd_create: result = create_timerfd(program, thread, id, call.int_arg(1)); break;
    case SYS_timerfd_gettime:
      get_timer(program, thread, timerfd_at(program, thread, id), args[1]);
      break;
    case SYS_timerfd_settime: set_timerfd(program, thread, call); break;
    default: return false;
  }
  thread.answer(result);
  return true;
}

}  // namespace plumbline::supervisor
