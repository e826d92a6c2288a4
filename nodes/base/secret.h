#pragma once

#include <cstddef>

#include "nodes/base/bytes.h"

namespace plumbline {

// Always reads all of `given`, so that the time does not show how much of a guess is right.
inline bool are_equal_secrets(BytesView given, BytesView expected) {
  if (expected.empty()) return given.empty();
  // Without volatile, the compiler may end the loop at the first difference.
  volatile int difference = given.size() == expected.size() ? 0 : 1;
  for (std::size_t i = 0; i < given.size(); ++i) {
    difference = difference | (given[i] ^ expected[i % expected.size()]);
  }
  return difference == 0;
}

}  // namespace plumbline
