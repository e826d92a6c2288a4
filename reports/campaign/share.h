#pragma once

#include <cstdint>

namespace plumbline::reports {

// `part` of `whole` random trials had some outcome.
struct Share {
  std::uint64_t part = 0;
  std::uint64_t whole = 0;

  double value() const;  // 0 without trials
  // The ends of the 95 % confidence interval (Wilson 1927).
  double low() const;
  double high() const;
  // Whether the true share is above `limit`, with 99 % confidence (exact binomial test). Wilson's
  // interval is too narrow for rare outcomes in few trials. REQUIRES: 0 < limit < 1.
  bool exceeds(double limit) const;
};

}  // namespace plumbline::reports
