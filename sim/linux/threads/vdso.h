#pragma once

#include <cstddef>
#include <string>

namespace plumbline::supervisor {

inline constexpr std::size_t kPageBytes = 4096;

// What the library reads, at the start of the page before its own. vdso.cc has the offsets.
struct ClockValues {
  long last_reading;
  long tick;
  long reads_left;  // then it makes the system call, so that the supervisor sees a busy loop
  long wall_offset;
  long steady_offset;
  unsigned long wall_clocks;
  unsigned long known_clocks;
  unsigned long read_clocks;  // the library adds each one that it reads
};

// A shared library of less than a page, with the functions and the version of the kernel's vDSO.
std::string vdso_image();

}  // namespace plumbline::supervisor
