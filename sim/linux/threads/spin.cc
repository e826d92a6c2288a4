#include "sim/linux/threads/spin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/ptrace.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/threads/delay_loop.h"
#include "sim/linux/threads/program.h"

namespace plumbline::supervisor {
namespace {

// A step takes about 20 µs. So the first search for a cycle is short. Each further one makes twice
// as many steps, after the thread has computed for this long for each of them.
constexpr std::chrono::microseconds kPatience(500);
constexpr std::size_t kFirstSteps = 8;
constexpr std::size_t kStepsMax = 1'024;
// Threads may wake each other without end and without a system call, and the time must still pass.
// So with each spin in a row, a thread may notice a change later by this much.
constexpr Nanos kNapStep = 5'000;
// After this time, a spin is a hang if only a signal from another process could end it.
constexpr Nanos kSpinMax = 5 * kSecond;

std::string describe(const Program& program, const Thread& thread) {
  const std::string name =
      fmt::format("thread \"{}\" ({})", name_of_thread(thread.tid()), thread.id);
  const auto spin = program.spins.waiting.find(thread.id);
  if (spin == program.spins.waiting.end()) return name + " waits for a futex";
  return fmt::format("{} spins at {:#x}", name, spin->second.cycle.addresses[0]);
}

// Which threads could end a wait: those of one process, or of all.
struct Scope {
  ThreadId process = 0;

  bool has(ThreadId other) const { return process == 0 || other == process; }
};

bool expects_signal(const Program& program, Scope scope) {
  return std::ranges::any_of(program.timers, [&](const auto& entry) {
    const SignalTimer& timer = entry.second;
    return timer.deadline && timer.clock >= 0 && timer.kind != SignalTimer::kDescriptor &&
           scope.has(timer.process);
  });
}

// Throws if no thread of the scope can go on. A spin counts only if it has begun by `since`.
void check_scope(const Program& program, Scope scope, Nanos since) {
  if (expects_signal(program, scope)) return;
  std::vector<const Thread*> stuck;  // those that spin come first
  std::ptrdiff_t spinning = 0;
  for (const auto& [id, thread] : program.threads) {
    if (!scope.has(thread.process)) continue;
    if (const auto spin = program.spins.waiting.find(id); spin != program.spins.waiting.end()) {
      if (spin->second.since > since || spin->second.has_changed(thread) || thread.has_signal())
        return;
      stuck.insert(stuck.begin() + spinning++, &thread);
      continue;
    }
    const std::optional<Event> event = program.scheduler.endless_wait_of(id);
    if (!event) return;
    const bool is_futex = event->kind == Event::kFutex;
    const bool needs_other_process = is_futex ? event->process == 0 : event->kind == Event::kChild;
    if (needs_other_process ? scope.process != 0 : !is_futex && event->kind != Event::kNone) return;
    if (is_futex) stuck.push_back(&thread);
  }
  if (spinning == 0 && stuck.size() < 2) return;  // one thread may wait for a signal in that way
  std::vector<std::string> texts;
  for (const Thread* thread : stuck) texts.push_back(describe(program, *thread));
  if (texts.size() > 4) texts.resize(5), texts[4] = fmt::format("{} more wait", stuck.size() - 4);
  throw Stopped{"hang",
                fmt::format("{}, and no other thread, timer or input can end that; look for "
                            "an endless loop or a deadlock",
                            fmt::join(texts, ", "))};
}

void check_long_spin(Program& program, const Thread& thread, const Spin& spin) {
  const std::string text = describe(program, thread);
  if (!spin.cycle.uses_data && !expects_signal(program, {thread.process}))
    throw Stopped{"hang", text + " in an endless loop, which reads no variable"};
  const bool is_shared = std::ranges::any_of(spin.cycle.memory, [&](const MemoryRange& range) {
    return is_shared_memory(thread, range.address);
  });
  check_scope(program, {is_shared ? 0 : thread.process}, program.scheduler.now() - kSpinMax);
  warn_once(program, fmt::format("{}, and for {} s no other thread has ended that", text,
                                 kSpinMax / kSecond));
}

// Drawn, so that two loops cannot fall into step, with one always missing its turn.
Nanos draw_up_to(Scheduler& scheduler, Nanos limit) {
  return 1 + static_cast<Nanos>(scheduler.draw() % limit);
}

void wait_in_cycle(Program& program, const Thread& thread, Spin spin) {
  PLUMB_ASSERT(!program.spins.waiting.contains(thread.id), "a thread spins twice");
  PLUMB_ASSERT(spin.position < spin.cycle.addresses.size());
  PLUMB_ASSERT(spin.nap > 0 && spin.nap <= Scheduler::kNapMax, std::to_string(spin.nap));
  Scheduler& scheduler = program.scheduler;
  const Nanos waited = scheduler.now() - spin.since;
  Nanos duration = kSpinMax - waited % kSpinMax;
  if (spin.is_ending) {
    duration = draw_up_to(scheduler, spin.nap);
  } else if (!spin.cycle.changes.empty()) {
    duration = draw_up_to(scheduler, std::min(spin.nap + waited, 2 * Scheduler::kNapMax));
  }
  spin.memory = spin.cycle.read_memory(thread);
  program.spins.waiting[thread.id] = std::move(spin);
  scheduler.wait({Event::kSpin, thread.id}, scheduler.now() + duration);
  // The wait has begun a new count of the reads of the clock.
  program.clock_page.publish(scheduler, program.wall_offset);
}

void begin_spin(Program& program, const Thread& thread, Cycle cycle, Nanos last_nap) {
  for (const Word address : cycle.addresses)
    program.spins.known_lengths[address] = cycle.addresses.size();
  program.hash_of_calls = combine(combine(program.hash_of_calls, thread.id), cycle.addresses[0]);
  program.clock_page.count_reads(program.scheduler);
  const Nanos nap = std::min(last_nap + kNapStep, Scheduler::kNapMax);
  wait_in_cycle(program, thread, {std::move(cycle), program.scheduler.now(), nap});
}

// A loop may take a lock, look at a variable, and release the lock. Another thread may need the
// lock, so the thread waits after each such change in turn.
std::optional<int> move_to_next_change(Thread& thread, Spin& spin) {
  const std::vector<std::size_t>& changes = spin.cycle.changes;
  if (changes.empty()) return std::nullopt;
  const std::size_t length = spin.cycle.addresses.size();
  const auto next = std::ranges::upper_bound(changes, spin.position);
  const std::size_t target = next != changes.end() ? *next : length + changes[0];
  Stepper stepper(thread);
  if (stepper.advance(target - spin.position)) spin.position = target % length;
  return stepper.stop;
}

std::optional<int> go_on_spinning(Program& program, Thread& thread, Spin spin) {
  if (const std::optional<int> stop = move_to_next_change(thread, spin)) return stop;
  const Nanos now = program.scheduler.now();
  const bool is_long = now >= std::max(spin.since, spin.last_check) + kSpinMax;
  if (is_long) spin.last_check = now;
  wait_in_cycle(program, thread, std::move(spin));
  if (is_long) check_long_spin(program, thread, program.spins.waiting.at(thread.id));
  return std::nullopt;
}

// `steps` is the size of a search that is made at once, or 0.
std::optional<int> run_or_spin(Program& program, Thread& thread, int signal, std::size_t steps,
                               Nanos last_nap) {
  Patience patience{program.real_pids.at(thread.process), kPatience};
  for (std::size_t next_steps = kFirstSteps;; next_steps = std::min(2 * next_steps, kStepsMax)) {
    if (steps > 0) {
      Stepper stepper(thread);
      std::optional<Cycle> cycle = stepper.find_cycle(steps);
      if (stepper.stop) return stepper.stop;
      if (cycle) return begin_spin(program, thread, std::move(*cycle), last_nap), std::nullopt;
    }
    thread.patience = patience;
    int status = program.strace ? program.strace->run(thread.id, thread, std::exchange(signal, 0))
                                : thread.run(std::exchange(signal, 0));
    while (thread.is_before_watched_call() ||
           thread.breakpoints->entries.take_hit(program, thread, status))
      status = thread.run();
    thread.patience.reset();
    if (status >> 16 != PTRACE_EVENT_STOP) return status;
    if (const Word limit = program.memory_limit())
      program.memory.check_runaway(program, thread.process, limit);
    if (thread.call().number == -1) skip_delay_loop(thread);
    const auto known = program.spins.known_lengths.find(thread.registers().rip);
    steps = std::max(next_steps, known != program.spins.known_lengths.end() ? known->second : 0);
    if (thread.call().number != -1) steps = 0;  // at the end of a call that passes
    patience.cpu_time = kPatience * 2 * next_steps;
  }
}

}  // namespace

std::optional<int> run_to_next_stop(Program& program, Thread& thread, int signal) {
  auto entry = program.spins.waiting.extract(thread.id);
  if (entry.empty()) return run_or_spin(program, thread, signal, 0, 0);
  Spin& spin = entry.mapped();
  if (signal != 0 || thread.has_signal() ||
      thread.registers().rip != spin.cycle.addresses[spin.position])
    return run_or_spin(program, thread, signal, 0, 0);
  // The change may not concern the loop, so the thread may be in a cycle at once.
  if (spin.is_ending) return run_or_spin(program, thread, 0, spin.cycle.addresses.size(), spin.nap);
  if (!spin.has_changed(thread)) return go_on_spinning(program, thread, std::move(spin));
  spin.is_ending = true;
  wait_in_cycle(program, thread, std::move(spin));
  return std::nullopt;
}

void wake_spinning_threads(Program& program) {
  std::erase_if(program.spins.waiting,
                [&](const auto& entry) { return !program.threads.contains(entry.first); });
  for (const auto& [id, spin] : program.spins.waiting) {
    if (!spin.is_ending && spin.has_changed(program.threads.at(id)))
      program.scheduler.wake({Event::kSpin, id});
  }
}

void check_for_deadlock(const Program& program) {
  // A cycle that changes memory may yet end another one.
  const auto& waiting = program.spins.waiting;
  const auto changes = [](const auto& entry) { return !entry.second.cycle.changes.empty(); };
  if (waiting.size() > 1 && std::ranges::any_of(waiting, changes)) return;
  check_scope(program, {}, program.scheduler.now());
}

}  // namespace plumbline::supervisor
