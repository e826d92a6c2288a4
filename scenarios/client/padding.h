#pragma once

#include <bit>
#include <cstdint>

#include "nodes/base/hash.h"

namespace plumbline::scenarios {

// The number of bytes that a workload adds to a value, so that values differ in size.
struct Padding {
  std::uint64_t max = 0;
  // Each order of magnitude is as likely as the next. Otherwise each size is.
  bool is_uneven = false;

  // Equal bits give equal sizes.
  std::uint64_t size_for(std::uint64_t bits) const {
    if (!is_uneven || max == 0) return bits % (max + 1);
    const std::uint64_t top = max >> (mix(bits) % std::bit_width(max));
    return top - mix(~bits) % (top / 2 + 1);
  }
};

}  // namespace plumbline::scenarios
