#include "real/command_line/go_duration.h"

#include <cmath>
#include <map>

#include "nodes/base/parse_number.h"

namespace plumbline {

std::optional<Duration> parse_go_duration(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789.";
  constexpr double kNanosecondsMax = 100 * 365 * 24 * 3600e9;
  const std::map<std::string_view, double> units = {{"ns", 1},    {"us", 1e3}, {"\xc2\xb5s", 1e3},
                                                    {"ms", 1e6},  {"s", 1e9},  {"m", 60e9},
                                                    {"h", 3600e9}};
  if (text == "0") return Duration{};
  double sum = 0;
  do {
    const std::string_view digits = text.substr(0, text.find_first_not_of(kDigits));
    text.remove_prefix(digits.size());
    const auto unit = units.find(text.substr(0, text.find_first_of(kDigits)));
    const auto number = parse_number<double>(digits);
    if (!number || unit == units.end()) return std::nullopt;
    text.remove_prefix(unit->first.size());
    sum += *number * unit->second;
  } while (!text.empty());
  return sum <= kNanosecondsMax ? std::optional(Duration{std::llround(sum)}) : std::nullopt;
}

}  // namespace plumbline
