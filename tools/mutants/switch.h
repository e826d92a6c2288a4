#pragma once

// The switch in the copies that draw.py writes. It takes its settings from the environment, so the
// modules without a mutant are those of the release build, and ccache can share them.

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <type_traits>

namespace plumbline::mutants {

inline long read_active() noexcept {
  const char* const number = std::getenv("MUTANT");
  return number == nullptr ? 0 : std::strtol(number, nullptr, 10);
}

// The mapping is shared, so it also counts in the process of a seed.
inline std::uint64_t* map_counters() noexcept {
  const char* const path = std::getenv("MUTANT_COUNTERS");
  if (path == nullptr) return nullptr;
  const int file = ::open(path, O_RDWR | O_CLOEXEC);
  const auto size = static_cast<std::size_t>(::lseek(file, 0, SEEK_END));
  void* const memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(file);
  return static_cast<std::uint64_t*>(memory);
}

// Mutants are numbered from 1.
inline const long kActive = read_active();
// By number: how often the site of each mutant was reached.
inline std::uint64_t* const kCounters = map_counters();

constexpr bool on(long number) {
  if (std::is_constant_evaluated()) return false;
  if (kCounters != nullptr) ++kCounters[number];
  return number == kActive;
}

}  // namespace plumbline::mutants
