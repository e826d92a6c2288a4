#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace plumbline {

// Returns two lower-case digits for each byte.
std::string to_hex(std::string_view bytes);
// Accepts digits of both cases. Returns nothing for any other character, and for half a byte.
std::optional<std::string> from_hex(std::string_view text);

// Sixteen lower-case digits: in names of files this is the order of the numbers.
std::string hex16(std::uint64_t value);
// Nothing when `text` is not what hex16() makes.
std::optional<std::uint64_t> parse_hex16(std::string_view text);

}  // namespace plumbline
