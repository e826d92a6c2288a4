#pragma once

#include <optional>
#include <string_view>

#include "nodes/base/time.h"

namespace plumbline {

// "0", or numbers with the units ns, us, ms, s, m and h: "1h30m", "1.5s". Nothing for other text,
// and for more than 100 years.
std::optional<Duration> parse_go_duration(std::string_view text);

}  // namespace plumbline
