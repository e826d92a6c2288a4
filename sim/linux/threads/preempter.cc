#include "sim/linux/threads/preempter.h"

#include <sys/syscall.h>

#include <cerrno>
#include <string>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "sim/linux/debug/race_observer.h"
#include "sim/linux/debug/stacks.h"
#include "sim/linux/supervisor/machine_probe.h"
#include "sim/linux/threads/cycle.h"
#include "sim/linux/threads/program.h"
#include "sim/linux/threads/site_sample.h"
#include "sim/linux/threads/spin.h"
#include "sim/linux/threads/walker.h"

namespace plumbline::supervisor {
namespace {

// Most calls are made by the same few functions of a library. The depth of the stack tells their
// callers apart. Stacks are aligned, to at least 2 KiB in Go, so all threads have the same sites.
std::uint64_t site_of_call(const Thread& thread) {
  return combine(mix(thread.registers().rip), thread.registers().rsp % 2'048);
}

// Whether the thread will go on at the instruction that its registers name. After EINTR, a call
// such as ppoll has yet to put back the mask that it had replaced.
bool goes_straight_on(const Thread& thread) {
  return !thread.will_repeat_call() && static_cast<long>(thread.registers().rax) != -EINTR;
}

std::optional<HalfUpdate> begin_update(const Thread& thread) try {
  const std::optional<Operands> operands = operands_of(code_at(thread), thread.registers());
  if (!operands || !operands->plain_update) return std::nullopt;
  HalfUpdate half{operands->plain_update->address, std::string(operands->plain_update->size, '\0')};
  thread.read(half.address, half.bytes.data(), half.bytes.size());
  return half;
} catch (const BadAddress&) {
  return std::nullopt;
}

// The instruction runs next, so no thread sees the old bytes again. A signal handler would.
void resume_update(const Thread& thread, const HalfUpdate& half) try {
  std::string bytes = half.bytes;
  thread.read(half.address, bytes.data(), bytes.size());
  if (bytes != half.bytes && !thread.has_signal()) thread.write(half.address, half.bytes);
} catch (const BadAddress&) {  // NOLINT(bugprone-empty-catch): the instruction gets that fault
}

}  // namespace

Stopped cannot_preempt(const std::string& lack, const std::string& remedy) {
  return {"cannot-trace", "the fault preempt needs " + lack + ", which this machine lacks; " +
                              remedy + ", or name other faults with --faults"};
}

void Preempter::follow(const sim::PreemptionOrder& order, Scheduler& scheduler) {
  plan_.follow(order, scheduler.now());
  scheduler.draw_priorities(std::nullopt);
}

std::optional<int> Preempter::run(Program& program, Thread& thread, int signal) {
  PLUMB_ASSERT(thread.id == program.running_thread, std::to_string(thread.id));
  const bool is_after_call = std::exchange(thread.is_after_call, false);
  const bool is_decided = std::exchange(thread.decided_site, 0) == thread.registers().rip;
  if (plan_.is_on()) plan_.advance(program.scheduler.now(), is_after_call);
  const bool has_rival = program.scheduler.has_rival();
  const bool is_on = plan_.is_on() && has_rival;
  if (is_on) prepare(program, thread);
  const bool may_stop = is_on && signal == 0 && goes_straight_on(thread);
  if (may_stop && is_after_call && visit_call(program, thread)) return std::nullopt;
  Breakpoints& breakpoints = *thread.breakpoints;
  if (has_rival) breakpoints.arm_resting(thread);
  if (is_decided) breakpoints.rest(thread, thread.registers().rip);
  const std::optional<HalfUpdate> half = std::exchange(thread.half_update, {});
  if (half && is_decided && signal == 0) resume_update(thread, *half);
  std::optional<int> stop = signal != 0 ? run_to_next_stop(program, thread, signal)
                                        : walk_or_run(program, thread, may_stop);
  while (const auto site = stop ? breakpoints.take_hit(program, thread, *stop) : std::nullopt) {
    if (has_rival && visit_breakpoint(program, thread, *site)) {
      thread.decided_site = *site;
      return std::nullopt;
    }
    if (has_rival) breakpoints.arm_resting(thread);
    if (plan_.is_on()) plan_.charge(1);
    breakpoints.rest(thread, *site);
    stop = walk_or_run(program, thread, is_on);
  }
  return stop;
}

void Preempter::prepare(Program& program, Thread& thread) {
  // A site is an address, so no seed would repeat.
  if (!has_fixed_addresses()) throw cannot_preempt("fixed addresses", kRemedyForAddresses);
  if (plan_.renew_wave()) {
    visits_of_calls_.clear();
    const bool has_priorities = plan_.wave().strategy() == Wave::Strategy::kPriorities;
    program.scheduler.draw_priorities(has_priorities ? std::optional(plan_.wave().key())
                                                     : std::nullopt);
  }
  arm_sample(program, thread, plan_);
}

bool Preempter::visit_call(Program& program, Thread& thread) {
  const Wave& wave = plan_.wave();
  const std::uint64_t site = site_of_call(thread);
  const bool has_walks = !thread.breakpoints->generated.is_empty();
  if (!wave.has_call(site) && !has_walks) return false;
  const std::int64_t visit = visits_of_calls_[site]++;
  if (has_walks) plan_walk(thread, plan_, site, visit);
  if (!wave.has_call(site)) return false;
  if (!plan_.keeps(wave, symbols::Site::Kind::kSync, site, visit, std::ssize(program.threads)))
    return false;
  const std::optional<SitePlan::Switch> change = plan_.visit(wave, site, visit);
  if (change) preempt(program, thread, *change);
  return change.has_value();
}

bool Preempter::visit_breakpoint(Program& program, Thread& thread, Word address) {
  Breakpoints& breakpoints = *thread.breakpoints;
  Breakpoints::Site& site = *breakpoints.find(address);
  if (site.kind == symbols::Site::Kind::kSpin) {
    program.scheduler.count_empty_poll();
    return true;
  }
  const std::optional<SitePlan::Switch> change =
      plan_.is_on() ? plan_.visit(site.wave, address, site.visits++, thread.process) : std::nullopt;
  if (!plan_.is_on() ||
      !plan_.keeps(site.wave, site.kind, address, site.visits, std::ssize(program.threads)))
    breakpoints.remove(thread, address);
  if (change) preempt_at_site(program, thread, *change);
  return change.has_value();
}

bool Preempter::delay_exit(Program& program, Thread& thread) {
  if (!plan_.is_on() || !program.scheduler.has_rival() ||
      std::exchange(thread.has_delayed_exit, true))
    return false;
  const std::optional<SitePlan::Switch> change = plan_.visit_exit(thread.id);
  if (!change) return false;
  thread.attempt({SYS_getpid});
  thread.repeat();
  preempt(program, thread, *change);
  return true;
}

std::optional<int> Preempter::walk_or_run(Program& program, Thread& thread, bool may_stop) {
  if (!may_stop || thread.walk.steps <= 0 || program.spins.waiting.contains(thread.id))
    return run_to_next_stop(program, thread, 0);
  const WalkEnd end = take_walk(program, thread, plan_);
  if (end.change) preempt_at_site(program, thread, *end.change);
  return end.stop;
}

void Preempter::preempt_at_site(Program& program, Thread& thread, const SitePlan::Switch& change) {
  thread.decided_site = thread.registers().rip;
  thread.breakpoints->rest(thread, thread.decided_site);
  thread.half_update = begin_update(thread);
  preempt(program, thread, change);
}

void Preempter::preempt(Program& program, Thread& thread, const SitePlan::Switch& change) {
  std::string function;
  if (plan_.order().names_places) {
    const user_regs_struct& registers = thread.registers();
    const auto [known, is_new] = functions_.try_emplace({thread.id, registers.rip, registers.rsp});
    if (is_new) known->second = place_of(program, thread).function;
    function = known->second;
  }
  preemptions_.push_back({change.id, thread.id, change.hold, name_place(thread), function});
  program.race->note_preemption(program, thread, change.id);
  if (change.hold > 0) {
    program.scheduler.hold(change.hold);
  } else {
    program.scheduler.give_way();
  }
}

}  // namespace plumbline::supervisor
