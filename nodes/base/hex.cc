#include "nodes/base/hex.h"

#include <boost/algorithm/hex.hpp>
#include <charconv>

#include "nodes/base/big_endian.h"

namespace plumbline {

std::string to_hex(std::string_view bytes) {
  std::string text(bytes.size() * 2, '\0');
  boost::algorithm::hex_lower(bytes, text.data());
  return text;
}

std::optional<std::string> from_hex(std::string_view text) {
  // Boost would throw, which is too slow for callers that try each position of a text.
  if (text.size() % 2 != 0 || text.find_first_not_of("0123456789abcdefABCDEF") != text.npos)
    return std::nullopt;
  std::string bytes(text.size() / 2, '\0');
  boost::algorithm::unhex(text, bytes.data());
  return bytes;
}

std::string hex16(std::uint64_t value) { return to_hex(big_endian(value)); }

std::optional<std::uint64_t> parse_hex16(std::string_view text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, 16);
  return hex16(value) == text ? std::optional(value) : std::nullopt;
}

}  // namespace plumbline
