#pragma once

#include <sys/time.h>
#include <time.h>

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "sim/simulated_code.h"

// The running node's clock and random numbers, in the types of libc.
namespace plumbline::sim::served {

inline constexpr std::int64_t kNsPerSecond = 1'000'000'000;

// A call on a worker gets the true time even if libc is not served.
inline bool has_clock() { return serves_libc() || on_simulated_worker(); }

// The clocks of CPU time count as monotonic ones.
inline timespec read_clock(clockid_t id) {
  std::int64_t ns = simulated_time().ns;
  if (serves_libc()) {
    const bool is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI;
    ns = is_wall ? served_wall_time().ns : served_instant().ns;
  }
  return {ns / kNsPerSecond, ns % kNsPerSecond};
}

inline time_t unix_time(time_t* copy) {
  const time_t now = read_clock(CLOCK_REALTIME).tv_sec;
  if (copy != nullptr) *copy = now;
  return now;
}

inline timeval time_of_day() {
  const timespec now = read_clock(CLOCK_REALTIME);
  return {now.tv_sec, now.tv_nsec / 1'000};
}

inline clock_t clock_ticks() { return served_instant().ns / (kNsPerSecond / CLOCKS_PER_SEC); }

inline std::uint32_t bits32() { return static_cast<std::uint32_t>(served_bits()); }
inline int bits31() { return static_cast<int>(bits32() >> 1); }
inline std::uint32_t below(std::uint32_t bound) {
  return bound == 0 ? 0 : static_cast<std::uint32_t>(served_bits() % bound);
}

inline void fill(void* into, std::size_t size) {
  for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
    const std::uint64_t bits = served_bits();
    std::memcpy(static_cast<char*>(into) + at, &bits, std::min(sizeof bits, size - at));
  }
}

}  // namespace plumbline::sim::served
