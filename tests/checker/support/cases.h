#pragma once

#include <algorithm>
#include <cstdlib>

namespace plumbline::checker {

// Under the sanitizers each random case takes ten times as long, and what they find shows in few.
#ifdef PLUMBLINE_SANITIZED
inline constexpr bool kFewCases = true;
#else
inline constexpr bool kFewCases = false;
#endif

// How many cases a test tries of `count`.
template <typename Count>
constexpr Count cases(Count count) {
  return kFewCases ? count / 10 : count;
}

// For the tests that are worth a longer run: PLUMBLINE_CASES=10 tries ten times as many cases.
template <typename Count>
Count scaled(Count count) {
  const char* const factor = std::getenv("PLUMBLINE_CASES");
  if (factor == nullptr) return count;
  return static_cast<Count>(std::max(1.0, std::atof(factor) * static_cast<double>(count)));
}

}  // namespace plumbline::checker
