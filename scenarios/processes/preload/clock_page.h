#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace plumbline::harness {

// Has the path of the file with the ClockPage.
inline constexpr const char* kClockPageVariable = "WRONG_CLOCK_PAGE";

// How the clocks of a host differ from those of the machine. Times are in nanoseconds.
struct ClockPage {
  // A sequence lock: it is odd while the harness writes.
  std::atomic<std::uint64_t> version;
  std::atomic<std::int64_t> since;    // on the machine's monotonic clock
  std::atomic<std::int64_t> drifted;  // until then
  std::atomic<std::int64_t> drift_ppm;
  std::atomic<std::int64_t> stepped;
  std::atomic<std::int64_t> frozen_at;  // 0: the wall clock runs
  std::atomic<bool> was_read;
  // Each process that reads a clock writes its id to the place that the id gives.
  std::array<std::atomic<int>, 4096> readers;

  std::atomic<int>& place_of(int process) {
    return readers[static_cast<std::size_t>(process) % readers.size()];
  }

  std::int64_t drift_at(std::int64_t monotonic) const {
    constexpr std::int64_t kMillion = 1'000'000;
    const std::int64_t passed = monotonic - since;
    return drifted + passed / kMillion * drift_ppm + passed % kMillion * drift_ppm / kMillion;
  }
  std::int64_t wall_offset_at(std::int64_t monotonic, std::int64_t wall) const {
    return stepped + (frozen_at != 0 ? frozen_at - wall : drift_at(monotonic));
  }
};

}  // namespace plumbline::harness
