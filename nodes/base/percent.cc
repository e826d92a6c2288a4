#include "nodes/base/percent.h"

#include <algorithm>

#include "nodes/base/hex.h"

namespace plumbline {

Bytes encode_percent(BytesView bytes) {
  return encode_percent_except(bytes, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_' || c == '~';
  });
}

Bytes encode_percent_except(BytesView bytes, bool (*is_plain)(char)) {
  constexpr BytesView kUpperDigits = "0123456789ABCDEF";
  Bytes text;
  for (const char c : bytes) {
    if (is_plain(c)) {
      text += c;
    } else {
      text += {'%', kUpperDigits[c >> 4 & 15], kUpperDigits[c & 15]};
    }
  }
  return text;
}

std::optional<Bytes> decode_percent(BytesView text) {
  Bytes bytes = decode_percent_leniently(text);
  // A valid escape shortens the text by two bytes, and a malformed one does not.
  if (std::ssize(text) - std::ssize(bytes) != 2 * std::ranges::count(text, '%'))
    return std::nullopt;
  return bytes;
}

Bytes decode_percent_leniently(BytesView text) {
  Bytes bytes;
  while (!text.empty()) {
    std::optional<Bytes> escaped;
    if (text.front() == '%' && text.size() >= 3) escaped = from_hex(text.substr(1, 2));
    bytes += escaped ? escaped->front() : text.front();
    text.remove_prefix(escaped ? 3 : 1);
  }
  return bytes;
}

}  // namespace plumbline
