#include "nodes/base/for_terminal.h"

#include "nodes/base/hex.h"
#include "nodes/base/utf8.h"

namespace plumbline {
namespace {

// C0 but for tab and line end, DEL, and C1, whose first byte in UTF-8 is 0xc2.
bool is_control(BytesView character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 2) {
    return first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
  }
  return first == 0x7f || (first < 0x20 && first != '\n' && first != '\t');
}

// U+202A to U+202E and U+2066 to U+2069 make a terminal show the rest of the line in another order.
bool reorders_text(BytesView character) {
  return (character >= "\xe2\x80\xaa" && character <= "\xe2\x80\xae") ||
         (character >= "\xe2\x81\xa6" && character <= "\xe2\x81\xa9");
}

}  // namespace

std::string for_terminal(BytesView bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t length = character_bytes(bytes);
    const BytesView character = bytes.substr(0, length == 0 ? 1 : length);
    if (length == 0 || is_control(character) || reorders_text(character)) {
      for (const char c : character) text += "\\x" + to_hex({&c, 1});
    } else {
      text += character;
    }
    bytes.remove_prefix(character.size());
  }
  return text;
}

}  // namespace plumbline
