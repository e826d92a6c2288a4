#include <utility>

#include "nodes/base/hash.h"
#include "sim/linux/threads/pace.h"

namespace plumbline::supervisor {

std::uint64_t Pace::draw_once(std::string_view purpose) const {
  return combine(mix(seed_), hash_name(purpose));
}

Nanos Pace::draw_below(std::string_view purpose, Nanos now, Nanos limit) {
  const Nanos millisecond = now / 1'000'000;
  if (std::exchange(millisecond_, millisecond) != millisecond) draws_.clear();
  return static_cast<Nanos>(combine(combine(draw_once(purpose), millisecond), draws_[purpose]++) %
                            limit);
}

Nanos Pace::start_duration() const { return static_cast<Nanos>(draw_once("start") % kStartMax); }

Nanos Pace::call_duration(Nanos now) {
  return kCallMin + draw_below("call", now, kCallMax - kCallMin);
}

Nanos Pace::hold_duration(Nanos now) {
  if (draw_below("hold", now, 32) != 0 || now < next_hold_) return 0;
  const bool is_long = draw_once("has long holds") % 4 == 0 && draw_below("long", now, 32) == 0;
  const Nanos limit = is_long ? kLongHoldMax : kHoldMax >> draw_below("scale", now, 4);
  const Nanos duration = draw_below("duration", now, limit);
  next_hold_ = now + kHoldShare * duration;
  return duration;
}

std::size_t Pace::choose_thread(Nanos now, std::size_t count) {
  return count == 1 ? 0 : draw_below("thread", now, static_cast<Nanos>(count));
}

}  // namespace plumbline::supervisor
