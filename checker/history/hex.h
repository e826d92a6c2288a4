#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace plumbline::checker {

inline constexpr std::string_view kHexDigits = "0123456789abcdef";

// Returns two lower-case digits for each byte.
std::string hex_of_bytes(std::string_view bytes);
// Accepts digits of both cases. Returns nothing for any other character, and for half a byte.
std::optional<std::string> bytes_of_hex(std::string_view hex);

}  // namespace plumbline::checker
