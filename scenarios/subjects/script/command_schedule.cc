#include "scenarios/subjects/script/command_schedule.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::harness {
namespace {

bool is_driver(CommandKind kind) {
  using enum CommandKind;
  return kind == kParallel || kind == kSerial || kind == kSingleton;
}

}  // namespace

CommandSchedule::CommandSchedule(std::vector<CommandKind> kinds, std::size_t width,
                                 std::uint64_t bits)
    : kinds_(std::move(kinds)), width_(width), bits_(bits), copies_(kinds_.size()) {
  model_driver_ = best(bits_, [this](std::size_t one) { return is_driver(kinds_[one]); });
}

std::optional<std::size_t> CommandSchedule::best(
    std::uint64_t bits, const std::function<bool(std::size_t)>& is_allowed) const {
  const auto rank = [&](std::size_t one) { return combine(mix(bits), one); };
  std::optional<std::size_t> found;
  for (std::size_t one = 0; one < kinds_.size(); ++one) {
    if (is_allowed(one) && (!found || rank(one) > rank(*found))) found = one;
  }
  return found;
}

bool CommandSchedule::has(CommandKind kind) const { return std::ranges::count(kinds_, kind) > 0; }

std::size_t CommandSchedule::running(CommandKind kind) const {
  std::size_t count = 0;
  for (std::size_t one = 0; one < kinds_.size(); ++one)
    count += kinds_[one] == kind ? copies_[one] : 0;
  return count;
}

std::size_t CommandSchedule::running_drivers() const {
  using enum CommandKind;
  return running(kParallel) + running(kSerial) + running(kSingleton);
}

std::optional<std::size_t> CommandSchedule::first() const {
  return best(bits_, [this](std::size_t one) { return kinds_[one] == CommandKind::kFirst; });
}

// A serial driver never holds back a parallel one, whose running copies may wait for it. Long
// parallel drivers would then leave it no turn, so some runs have only serial ones.
bool CommandSchedule::is_allowed(std::size_t command) const {
  using enum CommandKind;
  const CommandKind kind = kinds_[command];
  const std::size_t drivers = running_drivers();
  const std::size_t others = running(kAnytime);
  if (drivers + others >= width_) return false;
  // Drivers that never end must leave room for an `anytime_` command, and the other way round.
  const bool is_last_place = width_ > 1 && drivers + others + 1 == width_;
  if (kind == kAnytime)
    return copies_[command] == 0 && !(is_last_place && drivers == 0 && model_driver_);
  if (!is_driver(kind) || (is_last_place && others == 0 && has(kAnytime))) return false;
  const CommandKind model = kinds_[*model_driver_];
  if (model == kSingleton) return command == model_driver_ && !has_driver_started_;
  if (kind == kSerial) return drivers == 0;
  const bool is_only_serial = model == kSerial && mix(bits_) % 2 == 0;
  return kind == kParallel && running(kSerial) == 0 && !is_only_serial;
}

std::optional<std::size_t> CommandSchedule::choose(
    std::uint64_t bits, const std::function<bool(std::size_t)>& is_available) const {
  return best(bits, [&](std::size_t one) { return is_allowed(one) && is_available(one); });
}

// A template without drivers checks a system that makes its own load.
CommandSchedule::Ending CommandSchedule::ending(bool is_overdue) const {
  using enum CommandKind;
  using enum Ending::Step;
  const bool is_busy = running_drivers() + running(kAnytime) > 0;
  const std::optional<std::size_t> last = best(bits_, [&](std::size_t one) {
    if (kinds_[one] == kEventually) return has_driver_started_ || !model_driver_;
    return kinds_[one] == kFinally && !was_any_killed_ && !(is_busy && is_overdue);
  });
  if (is_busy) return {last && kinds_[*last] == kEventually ? kKillAll : kWait};
  return last ? Ending{kStart, *last} : Ending{kNothing};
}

void CommandSchedule::note_start(std::size_t command) {
  ++copies_.at(command);
  has_driver_started_ = has_driver_started_ || is_driver(kinds_[command]);
}

void CommandSchedule::note_end(std::size_t command, bool was_killed) {
  PLUMB_ASSERT(copies_.at(command) > 0);
  --copies_[command];
  was_any_killed_ = was_any_killed_ || was_killed;
}

}  // namespace plumbline::harness
