#include "checker/history/utf8.h"

#include <algorithm>
#include <cstddef>

#include "checker/history/hex.h"

namespace plumbline::checker {

// Follows table 3-7 of the Unicode standard, as the JSON library does when it writes.
std::size_t utf8_length(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U;
  };
  const auto tail = [&](std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
      if ((byte(i) & 0xc0) != 0x80) return std::size_t{0};
    }
    return to;
  };
  const unsigned first = byte(0);
  const unsigned second = byte(1);
  if (first < 0x80) return 1;
  if (first >= 0xc2 && first <= 0xdf) return tail(1, 2);
  if (first == 0xe0) return second >= 0xa0 ? tail(1, 3) : 0;
  if (first == 0xed) return second <= 0x9f ? tail(1, 3) : 0;
  if (first >= 0xe1 && first <= 0xef) return tail(1, 3);
  if (first == 0xf0) return second >= 0x90 ? tail(1, 4) : 0;
  if (first == 0xf4) return second <= 0x8f ? tail(1, 4) : 0;
  if (first >= 0xf1 && first <= 0xf3) return tail(1, 4);
  return 0;
}

std::size_t count_characters(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, begins_character));
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const bool ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t length = ascii ? 1 : utf8_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string with_controls_escaped(std::string_view bytes) {
  std::string out;
  for (std::size_t length = 0; !bytes.empty(); bytes.remove_prefix(length)) {
    const char c = bytes.front();
    length = utf8_length(bytes);
    if (length > 0 && static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) {
      out += bytes.substr(0, length);
    } else {
      out += "\\x" + hex_of_bytes({&c, 1});
      length = 1;  // also of a byte that is not UTF-8, which JSON could not hold
    }
  }
  return out;
}

}  // namespace plumbline::checker
