#include "nodes/base/quote_json.h"

#include <cstddef>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/plain_json.h"
#include "nodes/base/utf8.h"

namespace plumbline {
namespace {

// A character whose end is missing is replaced once, not once for each of its bytes.
std::size_t bytes_to_replace(BytesView text) {
  for (std::size_t size = 3; size > 1; --size) {
    const Bytes completed = Bytes(text.substr(0, size)) + "\x80\x80";
    if (size <= text.size() && character_bytes(completed) != 0) return size;
  }
  return 1;
}

}  // namespace

Bytes quote_json(BytesView text) {
  constexpr BytesView kEscaped = "\"\\\b\f\n\r\t";
  constexpr BytesView kLetters = R"("\bfnrt)";
  Bytes json = "\"";
  json.reserve(text.size() + 2);
  if (is_plain_text(text)) json += std::exchange(text, {});
  while (!text.empty()) {
    const std::size_t size = character_bytes(text);
    if (size == 0) {
      json += "\xef\xbf\xbd";
    } else if (const std::size_t at = kEscaped.find(text.front()); at != BytesView::npos) {
      json += {'\\', kLetters[at]};
    } else if (static_cast<unsigned char>(text.front()) < ' ') {
      json += "\\u00" + to_hex(text.substr(0, 1));
    } else {
      json += text.substr(0, size);
    }
    text.remove_prefix(size == 0 ? bytes_to_replace(text) : size);
  }
  json += '"';
  return json;
}

}  // namespace plumbline
