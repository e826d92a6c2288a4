#include "checker/history/utf8.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstddef>

#include "checker/history/hex.h"

namespace plumbline::checker {

std::size_t utf8_length(std::string_view text) {
  namespace utf = boost::locale::utf;
  auto next = text.begin();
  const utf::code_point code = utf::utf_traits<char>::decode(next, text.end());
  return utf::is_valid_codepoint(code) ? next - text.begin() : 0;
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
