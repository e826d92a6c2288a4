#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace plumbline::supervisor {

using Nanos = std::int64_t;

// What the seed decides about a program's threads: how long their work takes, and their order.
// A draw is keyed by its purpose, its millisecond and its number within both. So one more draw
// changes neither another purpose nor a later millisecond.
class Pace {
 public:
  static constexpr Nanos kStartMax = 20'000'000;
  static constexpr Nanos kCallMin = 1'000;
  static constexpr Nanos kCallMax = 4'000;
  static constexpr Nanos kHoldMax = 2'000'000;
  static constexpr Nanos kLongHoldMax = 50'000'000;
  // Holds take at most one part in this many of the time, so that a node keeps up with its load.
  static constexpr Nanos kHoldShare = 5;

  void set_seed(std::uint64_t seed) { seed_ = seed; }

  Nanos start_duration() const;
  Nanos call_duration(Nanos now);
  // For how long a thread loses its processor at the end of a system call. Mostly 0.
  Nanos hold_duration(Nanos now);
  std::size_t choose_thread(Nanos now, std::size_t count);

 private:
  std::uint64_t draw_once(std::string_view purpose) const;
  Nanos draw_below(std::string_view purpose, Nanos now, Nanos limit);

  std::uint64_t seed_ = 0;
  Nanos millisecond_ = 0;
  std::map<std::string_view, std::uint64_t> draws_;
  Nanos next_hold_ = 0;
};

}  // namespace plumbline::supervisor
