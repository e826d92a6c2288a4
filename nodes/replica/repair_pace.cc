#include "nodes/replica/repair_pace.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::replica {
namespace {

// The rate of the transfer is an average over about this time.
constexpr Duration kRateTime = seconds(5);
// Before this, the rates are not known.
constexpr Duration kKnownAfter = seconds(1);
// Slowed writers add at most this share of the bytes that arrive.
constexpr std::uint64_t kShareWhole = 1 << 20;
constexpr std::uint64_t kShareMax = kShareWhole / 8 * 7;
// A write takes space in the log, in the backlog and in the state.
constexpr std::uint64_t kFreePerByte = 8;

std::uint64_t in_ms(Duration time) { return static_cast<std::uint64_t>(time.ns / 1'000'000); }

}  // namespace

RepairPace::Verdict RepairPace::observe(const Facts& facts) {
  PLUMB_ASSERT(facts.written >= last_.written);
  const std::uint64_t ms = in_ms(facts.now - last_.now);
  if (ms == 0) return Verdict::kKeep;
  const std::uint64_t written = facts.written - last_.written;
  const std::uint64_t left = facts.snapshot_left + facts.lag;
  const std::uint64_t was_left = last_.snapshot_left + last_.lag + written;
  const std::uint64_t delivered = was_left - std::min(was_left, left);
  if (delivered != 0) {
    moved_at_ = facts.now;
    has_moved_ = true;
  }
  const std::uint64_t span = std::max(ms, in_ms(std::min(facts.now - began_, kRateTime)));
  delivery_rate_ = (delivery_rate_ * (span - ms) + delivered * 1000) / span;
  if (!std::exchange(has_held_back_, false)) {
    free_written_ += written;
    free_time_ = free_time_ + (facts.now - last_.now);
  }
  last_ = facts;

  if (facts.lag > facts.lag_max) return Verdict::kTooLong;
  if (facts.now - began_ < (has_moved_ ? kKnownAfter : kStopsAfter)) return Verdict::kKeep;
  const std::uint64_t write_rate = free_written_ * 1000 / std::max(in_ms(free_time_), ms);
  const bool gains = delivery_rate_ >= write_rate && is_moving();
  slows_ = gains && facts.lag > facts.free / 2 && facts.now - moved_at_ < kStallsAfter;
  if (slows_) {
    const std::uint64_t room = facts.free / kFreePerByte;
    const std::uint64_t share = std::min(kShareMax, room * kShareWhole / left);
    credit_ = std::min(credit_ + static_cast<std::int64_t>(delivered * share / kShareWhole),
                       static_cast<std::int64_t>(room));
  }
  return !gains && facts.lag > facts.free ? Verdict::kNoSpace : Verdict::kKeep;
}

// A write that exceeds the credit passes, and delays the next ones.
bool RepairPace::admit(std::uint64_t bytes) {
  if (!slows_) return true;
  if (credit_ <= 0) {
    has_held_back_ = true;
    return false;
  }
  credit_ -= static_cast<std::int64_t>(bytes);
  return true;
}

}  // namespace plumbline::replica
