#pragma once

#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>

namespace plumbline {

// The whole text as a number, which is decimal unless an integer is given a `base`. None if it is
// anything else, or does not fit.
template <class Number, class... Base>
std::optional<Number> parse_number(std::string_view text, Base... base) {
  Number number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number, base...);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return number;
}

}  // namespace plumbline
