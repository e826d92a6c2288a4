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
  unsigned long processor;    // of the thread that runs
};

// 1: xchg %rax, %rbx; mov %ebp, %eax; syscall; jmp 1b
// The filter stops each getpid of this loop, and rbx then has the result of the call before it.
inline constexpr unsigned long kCallsInLoop = 0xf8eb'050f'e889'9348;
// Where the library has that code, for the supervisor.
std::size_t loop_in_vdso();

// A shared library of less than a page, with the functions and the version of the kernel's vDSO.
std::string vdso_image();

}  // namespace plumbline::supervisor
