#pragma once

#include <cstdint>
#include <string>

namespace plumbline::tls {

inline constexpr std::uint64_t kSecondsPerHour = 3600;
inline constexpr std::uint64_t kSecondsPerDay = 24 * kSecondsPerHour;
// packaging/monitoring/alerts.yml has the same limit.
inline constexpr std::uint64_t kExpiryIsNearSeconds = 14 * kSecondsPerDay;

// Continues "the certificate ...". It is coarse, because a node logs each change of this text.
inline std::string describe_expiry(std::uint64_t seconds_left) {
  if (seconds_left == 0) return "has expired";
  if (seconds_left < kSecondsPerHour) return "expires within an hour";
  if (seconds_left < 2 * kSecondsPerDay)
    return "expires in " + std::to_string(seconds_left / kSecondsPerHour) + " h";
  return "expires in " + std::to_string(seconds_left / kSecondsPerDay) + " days";
}

}  // namespace plumbline::tls
