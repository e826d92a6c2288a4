#include "sim/linux/threads/preempter.h"

#include <algorithm>
#include <string>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/threads/program.h"
#include "sim/linux/threads/spin.h"
#include "sim/linux/threads/walker.h"

namespace plumbline::supervisor {
namespace {

// Most calls are made by the same few functions of a library. The depth of the stack tells their
// callers apart. Stacks are aligned, to at least 2 KiB in Go, so all threads have the same sites.
std::uint64_t site_of(const Thread& thread) {
  return combine(mix(thread.registers().rip), thread.registers().rsp % 2'048);
}

// A parent that only waits for its child, as a shell does, cannot race with it.
bool has_rival(const Program& program, const Thread& thread) {
  return std::ranges::any_of(program.threads, [&](const auto& other) {
    const std::optional<Event> wait = program.scheduler.endless_wait_of(other.first);
    const bool is_parent = wait && wait->kind == Event::kChild;
    return other.first != thread.id && (!is_parent || other.second.process == thread.process);
  });
}

}  // namespace

std::optional<int> Preempter::run(Program& program, Thread& thread, int signal) {
  PLUMB_ASSERT(thread.id == program.running_thread, std::to_string(thread.id));
  const bool is_at_site = std::exchange(thread.is_at_site, false);
  std::optional<Walk> walk = std::exchange(thread.sequel, {});
  if (!plan_.is_on() || signal != 0 || !can_walk(thread) || !has_rival(program, thread))
    return run_to_next_stop(program, thread, signal);
  const Nanos now = program.scheduler.now();
  if (is_at_site) walk = plan_.visit(site_of(thread), now);
  for (; walk && plan_.can_afford(*walk, now); walk = walk->sequel()) {
    const WalkEnd end = take_walk(program, thread, *walk, plan_.vain_leaps(*walk));
    plan_.charge(*walk, end.steps, end.kind == WalkEnd::kArrived);
    if (end.kind == WalkEnd::kStopped) return end.stop;
    if (end.kind == WalkEnd::kGaveUp) break;
    if (plan_.is_spared(*walk)) continue;
    preempt(program, thread, *walk);
    return std::nullopt;
  }
  return run_to_next_stop(program, thread, 0);
}

void Preempter::preempt(Program& program, Thread& thread, const Walk& walk) {
  const symbols::Place place = place_of(program, thread);
  preemptions_.push_back({walk.id(), thread.id, walk.hold(), place.text(), place.function});
  program.scheduler.hold(walk.hold());
  thread.sequel = walk.sequel();
}

}  // namespace plumbline::supervisor
