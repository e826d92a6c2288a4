// Invariant: no thread waits for a futex in the kernel. Each wait is one of the scheduler, for an
// event that some wake can match.

#include <fmt/format.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/debug/memory_map.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// As in the kernel, a wake with FUTEX_PRIVATE_FLAG does not reach a wait without it.
Event unshared_futex(const Thread& thread, Word address, bool is_private) {
  return {Event::kFutex, is_private ? thread.process : -thread.process, address};
}

// A futex in shared memory may have several addresses, so its file and its offset name it.
Event futex_at(const Thread& thread, Word address, bool is_private) {
  fail_unless(address % sizeof(int) == 0, EINVAL);
  if (is_private) return unshared_futex(thread, address, true);
  for (const Mapping& mapping : read_mappings(thread.tid())) {
    if (address >= mapping.end) continue;
    if (!mapping.has_right('s')) break;
    const Word file = combine(mix(mapping.device), mapping.inode);
    return {Event::kFutex, 0, combine(file, mapping.offset + address - mapping.start)};
  }
  return unshared_futex(thread, address, false);
}

void wait_for_futex(Program& program, Thread& thread, const Call& call, const Event& event) {
  PLUMB_ASSERT(event.kind == Event::kFutex && event.bits != 0);
  const bool is_absolute = (call.int_arg(1) & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET;
  const int clock = call.args[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const Word time = call.args[3];
  fail_unless(thread.load<int>(call.args[0]) == call.int_arg(2), EAGAIN);
  program.scheduler.wait(event, is_absolute ? load_deadline(program, thread, time, clock)
                                            : load_timeout(program, thread, time));
  if (is_absolute && is_wall_clock(clock)) program.scheduler.follow_wall_clock();
  thread.on_wake = [&thread, time](WokenBy cause) {
    if (cause != WokenBy::kSignal) return thread.answer(cause == WokenBy::kEvent ? 0 : -ETIMEDOUT);
    if (time != 0) return thread.answer(-EINTR);
    thread.attempt(thread.call());  // the kernel knows whether the handler has SA_RESTART
  };
}

void abandon_mutex(Program& program, const Thread& thread, Word address) {
  const auto word = thread.load<unsigned>(address);
  if (static_cast<ThreadId>(word & FUTEX_TID_MASK) == thread.id)
    thread.store<unsigned>(address, (word & FUTEX_WAITERS) | FUTEX_OWNER_DIED);
  program.scheduler.wake(futex_at(thread, address & ~Word{3}, false), 1);
}

// The kernel walks this list too, but it looks for the thread's real id.
void abandon_mutexes(Program& program, const Thread& thread) {
  struct Head {
    Word first, offset, pending;
  };
  Word address = 0, size = 0;
  if (::syscall(SYS_get_robust_list, thread.tid(), &address, &size) != 0) return;
  try {
    if (address == 0) return;
    const auto head = thread.load<Head>(address);
    Word entry = head.first;
    for (int i = 0; i < ROBUST_LIST_LIMIT && entry != address;
         ++i, entry = thread.load<Word>(entry))
      abandon_mutex(program, thread, entry + head.offset);
    if (head.pending != 0) abandon_mutex(program, thread, head.pending + head.offset);
  } catch (const BadAddress&) {
    return;  // a damaged list ends here, and the thread still ends
  }
}

}  // namespace

bool is_shared_memory(const Thread& thread, Word address) {
  return futex_at(thread, address, /*is_private=*/false).process == 0;
}

void follow_shared_futexes(Program& program) {
  for (const auto& [id, thread] : program.threads) {
    const std::optional<Event> wait = program.scheduler.wait_of(id);
    if (wait && wait->kind == Event::kFutex && wait->process == 0)
      program.scheduler.requeue(*wait, futex_at(thread, thread.call().args[0], false), INT_MAX);
  }
}

void abandon_futexes(Program& program, const Thread& thread) {
  abandon_mutexes(program, thread);
  program.scheduler.wake(unshared_futex(thread, thread.clear_at_exit, false));
}

void abandon_mutexes_of_process(Program& program, ThreadId process) {
  for (const auto& [id, thread] : program.threads) {
    if (thread.process == process) abandon_mutexes(program, thread);
  }
}

bool handle_futex_call(Program& program, Thread& thread, const Call& call) {
  PLUMB_ASSERT(call.number == SYS_futex);
  const int operation = call.int_arg(1) & FUTEX_CMD_MASK;
  const bool is_private = (call.args[1] & FUTEX_PRIVATE_FLAG) != 0;
  Event event = futex_at(thread, call.args[0], is_private);
  if (operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET)
    event.bits = call.int_arg(5);
  fail_unless(event.bits != 0, EINVAL);
  Scheduler& scheduler = program.scheduler;
  int count = 0;
  switch (operation) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET: wait_for_futex(program, thread, call, event); return true;
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET: count = scheduler.wake(event, std::max(call.int_arg(2), 1)); break;
    case FUTEX_CMP_REQUEUE:
      fail_unless(thread.load<int>(call.args[0]) == call.int_arg(5), EAGAIN);
      [[fallthrough]];
    case FUTEX_REQUEUE:
      count = scheduler.wake(event, call.int_arg(2));
      count +=
          scheduler.requeue(event, futex_at(thread, call.args[4], is_private), call.int_arg(3));
      break;
    default:
      throw refused("futex with operation " + std::to_string(operation),
                    "use ordinary locks, without priority inheritance");
  }
  thread.answer(count);
  // The C library wakes nobody after each lazy initialization, such as that of a logger.
  if (count > 0) {
    scheduler.yield();
  } else {
    scheduler.count_glance();
  }
  return true;
}

}  // namespace plumbline::supervisor
