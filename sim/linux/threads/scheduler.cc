#include "sim/linux/threads/scheduler.h"

#include <algorithm>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::supervisor {
namespace {

bool matches(const Event& one, const Event& other) {
  return one.kind == other.kind && one.process == other.process && one.address == other.address &&
         (one.bits & other.bits) != 0;
}

}  // namespace

template <class Condition>
int Scheduler::wake_if(WokenBy cause, Condition condition) {
  return static_cast<int>(std::erase_if(waiters_, [&](const Waiter& waiter) {
    if (!condition(waiter)) return false;
    State& thread = threads_.at(waiter.id);
    PLUMB_ASSERT(!thread.is_ready, "a ready thread is among the waiters");
    thread.is_ready = true;
    // A nap stands for a busy loop, and a hold for work that is slow.
    if (waiter.is_nap) thread.cpu_time += now_ - waiter.since;
    if (waiter.is_nap) return true;  // the call before a nap keeps its result
    thread.woken_by = cause;
    thread.nap -= std::min(thread.nap, now_ - waiter.since);
    return true;
  }));
}

void Scheduler::set_seed(std::uint64_t seed) { pace_.set_seed(seed_ = seed); }

std::uint64_t Scheduler::draw() { return combine(combine(mix(seed_), now_), draws_++); }

std::string Scheduler::random_bytes(ThreadId process, std::size_t size) {
  std::uint64_t state = combine(combine(mix(seed_), hash_name("bytes")), process);
  state = combine(combine(state, size), random_requests_[{process, size}]++);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(state = combine(state, 0));
  return bytes;
}

void Scheduler::let_work_take_time() {
  is_timed_ = true;
  now_ += pace_.start_duration();
}

void Scheduler::advance_to(Nanos time) {
  step_began_ = time;
  if (time <= now_) return;
  now_ = time;
  draws_ = 0;
}

std::optional<Nanos> Scheduler::next_deadline() const {
  for (const auto& [id, thread] : threads_) {
    if (is_timed_ && thread.is_ready && !thread.is_paused) return now_;
  }
  std::optional<Nanos> first;
  for (const Waiter& waiter : waiters_) {
    if (waiter.deadline && (!first || waiter.deadline < first)) first = waiter.deadline;
  }
  return first;
}

void Scheduler::move_wall_clock(Nanos jump) {
  for (Waiter& waiter : waiters_) {
    if (waiter.follows_wall_clock && waiter.deadline) *waiter.deadline -= jump;
  }
}

Nanos Scheduler::cpu_time(ThreadId id) const { return threads_.at(id).cpu_time; }

void Scheduler::add(ThreadId id) {
  PLUMB_ASSERT(!has_thread(id), std::to_string(id));
  threads_[id] = {};
}

void Scheduler::remove(ThreadId id) {
  interrupt(id);
  threads_.erase(id);
  yield();
}

bool Scheduler::is_waiting(ThreadId id) const {
  return std::ranges::any_of(
      waiters_, [&](const Waiter& waiter) { return waiter.id == id && !waiter.is_nap; });
}

std::optional<Event> Scheduler::wait_of(ThreadId id) const {
  const auto waiter = std::ranges::find(waiters_, id, &Waiter::id);
  if (waiter == waiters_.end() || waiter->is_nap) return std::nullopt;
  return waiter->event;
}

std::optional<Event> Scheduler::endless_wait_of(ThreadId id) const {
  const auto waiter = std::ranges::find(waiters_, id, &Waiter::id);
  if (waiter == waiters_.end() || waiter->deadline) return std::nullopt;
  return waiter->event;
}

bool Scheduler::has_rival() const {
  return threads_.size() > waiters_.size() + 1 ||
         std::ranges::any_of(waiters_, [](const Waiter& waiter) {
           const Event::Kind kind = waiter.event.kind;
           return waiter.deadline || (kind != Event::kNone && kind != Event::kFutex &&
                                      kind != Event::kExec && kind != Event::kChild);
         });
}

void Scheduler::check_invariants() const {
  const auto is_suspended = [](const auto& thread) { return !thread.second.is_ready; };
  PLUMB_ASSERT(std::ranges::count_if(threads_, is_suspended) == std::ssize(waiters_));
}

std::optional<ThreadId> Scheduler::next() {
  if (const auto last = threads_.find(running_); last != threads_.end() && last->second.is_ready) {
    if (last->second.is_in_call) yield();
    nap_if_idle(last->second);
  }
  while (may_switch_) {
    const std::optional<ThreadId> id = choose_thread();
    if (!id) return std::nullopt;
    may_switch_ = false;
    end_call(threads_.at(running_ = *id));
  }
  const State& thread = threads_.at(running_);
  PLUMB_ASSERT(thread.is_ready, std::to_string(running_));
  PLUMB_ASSERT(!thread.is_paused, std::to_string(running_));
  return running_;
}

void Scheduler::nap_if_idle(State& thread) {
  const auto [polls, glances, logs, reads] = thread.idle;
  if (thread.is_preferred || (std::max(polls, glances) < kIdleMax && logs < kLogsMax)) return;
  thread.idle = {};
  thread.nap = std::min(thread.nap + kNapStep, kNapMax);
  suspend({running_, {Event::kFiles}, now_ + thread.nap, now_, true});
}

std::optional<ThreadId> Scheduler::choose_thread() {
  wake_if(WokenBy::kDeadline,
          [&](const Waiter& waiter) { return waiter.deadline && waiter.deadline <= now_; });
  if (is_timed_ && now_ + Pace::kCallMax > step_began_ + kStepMax) return std::nullopt;
  std::vector<ThreadId> ready;
  for (const auto& [id, thread] : threads_) {
    if (thread.is_paused) continue;
    if (thread.is_ready && thread.is_preferred) return id;
    if (thread.is_ready) ready.push_back(id);
  }
  if (std::exchange(must_switch_, false) && ready.size() > 1) std::erase(ready, running_);
  if (ready.empty()) return std::nullopt;
  if (!priorities_) return ready[pace_.choose_thread(now_, ready.size())];
  return std::ranges::min(ready, {}, [&](ThreadId id) {
    return std::pair(threads_.at(id).dropped, combine(mix(*priorities_), id));
  });
}

void Scheduler::end_call(State& thread) {
  const bool is_preferred = std::exchange(thread.is_preferred, false);
  if (!std::exchange(thread.is_in_call, false)) return;
  const Nanos duration = pace_.call_duration(now_);
  now_ += duration;
  thread.cpu_time += duration;
  ++thread.idle.polls;
  thread.idle.reads_in_a_row = 0;
  if (is_preferred || priorities_) return;
  if (const Nanos time = pace_.hold_duration(now_); time > 0) hold(time);
}

int Scheduler::wake(const Event& event, int limit) {
  if (event.kind == Event::kFiles) have_files_changed_ = true;
  return wake_if(WokenBy::kEvent,
                 [&](const Waiter& waiter) { return matches(waiter.event, event) && limit-- > 0; });
}

int Scheduler::requeue(const Event& from, const Event& to, int limit) {
  int moved = 0;
  for (Waiter& waiter : waiters_) {
    if (moved == limit || !matches(waiter.event, from)) continue;
    waiter.event = {to.kind, to.process, to.address, waiter.event.bits};
    ++moved;
  }
  return moved;
}

void Scheduler::prefer(ThreadId id) {
  threads_.at(id).is_preferred = true;
  yield();
}

void Scheduler::draw_priorities(std::optional<std::uint64_t> seed) {
  priorities_ = seed;
  for (auto& [id, thread] : threads_) thread.dropped = 0;
}

void Scheduler::give_way() {
  threads_.at(running_).dropped = ++drops_;
  must_switch_ = true;
  begin_call();
  yield();
}

void Scheduler::set_paused(ThreadId id, bool is_paused) {
  threads_.at(id).is_paused = is_paused;
  yield();
}

void Scheduler::interrupt(ThreadId id) {
  wake_if(WokenBy::kSignal, [&](const Waiter& waiter) { return waiter.id == id; });
}

void Scheduler::wait(const Event& event, std::optional<Nanos> deadline) {
  State& thread = threads_.at(running_);
  if (deadline && deadline <= now_) {
    thread.woken_by = WokenBy::kDeadline;
    return count_empty_poll();
  }
  // Programs compute deadlines from the clock. Rounding hides the nanosecond of one more read.
  if (deadline && is_timed_) *deadline |= 0xfff;
  thread.idle = {};
  suspend({running_, event, deadline, now_, false});
}

void Scheduler::follow_wall_clock() {
  if (threads_.at(running_).is_ready) return;  // the deadline had passed
  PLUMB_ASSERT(waiters_.back().id == running_, "another thread has begun to wait");
  waiters_.back().follows_wall_clock = true;
}

void Scheduler::count_glance(int weight) {
  make_call_instant();
  threads_.at(running_).idle.glances += weight;
}

void Scheduler::count_log() {
  make_call_instant();
  Idleness& idle = threads_.at(running_).idle;
  idle = {.polls = idle.polls, .logs = idle.logs + 1};
}

void Scheduler::count_empty_poll() {
  threads_.at(running_).idle.polls += kEmptyPoll;
  threads_.at(running_).dropped = ++drops_;
  yield();
}

Nanos Scheduler::last_reading() const { return std::max(now_, last_reading_); }

Nanos Scheduler::clock_tick() const {
  if (threads_.at(running_).idle.reads_in_a_row >= kQuickReads) return kSlowReadCost;
  return is_timed_ ? 1 : kClockReadCost;
}

int Scheduler::reads_left() const {
  const Idleness& idle = threads_.at(running_).idle;
  return std::min(kIdleMax - idle.glances, kQuickReads - idle.reads_in_a_row % kQuickReads) - 1;
}

Nanos Scheduler::read_clock() {
  count_glance();
  last_reading_ = last_reading() + clock_tick();
  const int reads = ++threads_.at(running_).idle.reads_in_a_row;
  if (!is_timed_) now_ = last_reading_;
  if (reads % kQuickReads == 0 && last_reading_ > now_ + kLeadMax) {
    now_ = last_reading_;
    yield();
  }
  return last_reading_;
}

void Scheduler::suspend(const Waiter& waiter) {
  const bool was_ready = std::exchange(threads_.at(waiter.id).is_ready, false);
  PLUMB_ASSERT(was_ready, "a thread waits twice");
  waiters_.push_back(waiter);
  yield();
}

}  // namespace plumbline::supervisor
