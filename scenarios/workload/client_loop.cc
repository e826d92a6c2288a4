#include "scenarios/workload/client_loop.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kPollFaultsOver = milliseconds(100);
// In peace a client that was held up does not catch up on everything: a few operations show that
// all is well again.
constexpr int kOperationsInPeace = 3;
constexpr Duration kPauseInPeaceMax = seconds(1);
constexpr Duration kDrawFor = seconds(1);
constexpr std::int64_t kValuesPerClient = 1'000'000;
constexpr std::uint64_t kKeyPaddingMax = 100;
constexpr Duration kPollRush = milliseconds(30);
constexpr int kOperationsInRush = 3;

}  // namespace

ClientLoop::ClientLoop(ClientContext context, Pace pace) : context_(context) {
  context_.world.tasks.spawn("workload", [this, pace](Yield& yield) { run(yield, pace); });
}

Key ClientLoop::key_for(const char* purpose, std::uint64_t n) const {
  const Key key = Key(purpose).with(context_.slot.id);
  const auto original = originals_.find(n);
  return original == originals_.end() ? key.with(n) : key.with(original->second).counted();
}

std::string ClientLoop::key_name(std::uint64_t number) const {
  // The padding sorts before each digit, so the keys keep their order.
  const Padding padding{context_.slot.spec.uneven_sizes ? kKeyPaddingMax : 0, true};
  return context_.slot.key_prefix + std::to_string(number) +
         std::string(padding.size_for(number), '-');
}

std::uint64_t ClientLoop::draw_key(std::uint64_t n) {
  const auto keys = static_cast<std::uint64_t>(context_.slot.spec.keys.low);
  const std::uint64_t drawn = context_.random.below(key_for("workload.key", n), keys);
  Stages& stages = context_.recorder.stages();
  if (stages.rushes == 0) return stages.last_key = drawn;
  return mix(static_cast<std::uint64_t>(unique_value(n))) % 4 == 0 ? drawn : stages.last_key % keys;
}

// A rush only moves operations forward. The time that it saves is added to the next pause, so that
// the client stays busy until the faults end.
void ClientLoop::pause_until(Yield& yield, Instant& until, Duration own) {
  World& world = context_.world;
  if (std::ranges::none_of(context_.scenario.faults, is_rush))
    return world.tasks.sleep_until(yield, until);
  const Instant usual = world.clock.now() + own;
  do {
    if (context_.faults_over) until = std::min(until, usual);
    world.tasks.sleep_until(yield, std::min(until, world.clock.now() + kPollRush));
    if (context_.recorder.stages().rushes == 0) {
      rushed_ = 0;
    } else if (++rushed_ <= kOperationsInRush) {
      return;
    }
  } while (world.clock.now() < until);
}

std::int64_t ClientLoop::unique_value(std::uint64_t n) const {
  return context_.slot.id * kValuesPerClient + static_cast<std::int64_t>(n);
}

void ClientLoop::run_operation(Yield& yield, std::uint64_t n) {
  if (!context_.random.enabled(Key("op.enabled").with(context_.slot.id).with(n))) return;
  if (Umpire* const umpire = context_.recorder.umpire())
    umpire->note_operation(context_.slot.id, n);
  operate(yield, n);
}

// New operations soon send the frequent forms. For each other form, the client repeats the choices
// of an operation that has sent it.
void ClientLoop::run_last_round(Yield& yield) {
  Umpire* const umpire = context_.recorder.umpire();
  const TrueTime begin = umpire == nullptr ? TrueTime::never() : umpire->last_round();
  if (begin == TrueTime::never()) return;
  ClientSlot& slot = context_.slot;
  World& world = context_.world;
  while (context_.recorder.now() <= begin)
    world.tasks.sleep_until(yield, world.clock.now() + kPollFaultsOver);
  const TrueTime end = (has_started_in_peace_ ? context_.recorder.now() : begin) + kDrawFor;
  for (std::uint64_t left = slot.next_operation / 5 + 2; umpire->has_forms_left(slot.id); --left) {
    if (left == 0 || context_.recorder.now() > end) break;
    run_operation(yield, slot.next_operation++);
  }
  while (const auto original = umpire->next_to_repeat(slot.id)) {
    originals_[slot.next_operation] = *original;
    run_operation(yield, slot.next_operation++);
  }
}

void ClientLoop::run(Yield& yield, Pace pace) {
  ClientSlot& slot = context_.slot;
  World& world = context_.world;
  before_first_operation(yield);
  int in_peace = 0;
  Instant next = world.clock.now();
  const auto draw_pause = [&](std::uint64_t n) {
    return context_.random.between(key_for("workload.think", n),
                                   milliseconds(slot.spec.think_ms.low),
                                   milliseconds(slot.spec.think_ms.high));
  };
  std::optional<Timetable> times = Timetable::find(context_, kOperationTime);
  while (slot.next_operation < static_cast<std::uint64_t>(slot.spec.operations.high)) {
    if (context_.faults_over && ++in_peace > kOperationsInPeace) break;
    if (times) {
      const std::optional<std::uint64_t> listed = times->find_next(slot.next_operation);
      if (!listed || std::cmp_greater_equal(*listed, slot.spec.operations.high)) break;
      await_listed_time(yield, context_, *times->take(*listed));
      // Pace::kSchedule counts the pauses of the operations that are left out.
      while (slot.next_operation < *listed) next = next + draw_pause(slot.next_operation++);
      if (pace == Pace::kAfterAnswer) next = world.clock.now();
    }
    // Counted before it is done: a client that dies in the middle does not do it again under the
    // same number.
    const std::uint64_t n = slot.next_operation++;
    const Duration pause = draw_pause(n);
    next = (pace == Pace::kSchedule ? next : std::max(next, world.clock.now())) + pause;
    // The quiet time is for the system's recovery, so a client must not spend it on pauses.
    if (context_.faults_over && context_.scenario.strict)
      next = std::min(next, world.clock.now() + kPauseInPeaceMax);
    pause_until(yield, next, pause);
    run_operation(yield, n);
  }
  while (!context_.faults_over) {
    world.tasks.sleep_until(yield, world.clock.now() + kPollFaultsOver);
  }
  run_last_round(yield);
  while (context_.recorder.stages().must_write.contains(slot.id)) {
    operate(yield, slot.next_operation++);
    world.tasks.sleep_until(yield, world.clock.now() + kPollFaultsOver);
  }
  for (std::int64_t number = 1; number <= slot.spec.keys.low; ++number) {
    read_back(yield, key_name(static_cast<std::uint64_t>(number)));
  }
  end(yield);
  slot.done = true;
}

}  // namespace plumbline::scenarios
