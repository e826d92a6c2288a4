#include "nodes/partition/placement/range.h"

#include <algorithm>

#include "nodes/base/hex.h"
#include "nodes/base/utf8.h"

namespace plumbline::placement {

bool Range::contains(BytesView key) const { return key >= start && (end.empty() || key < end); }

Range Range::within(Range other) const {
  const bool ends_first = other.end.empty() || (!end.empty() && end < other.end);
  return {std::max(start, other.start), ends_first ? end : other.end};
}

std::string quote(BytesView key) {
  constexpr std::size_t kShownBytes = 80;
  std::string text = "\"";
  while (!key.empty() && text.size() < kShownBytes) {
    const auto first = static_cast<unsigned char>(key.front());
    const std::size_t bytes = first < ' ' ? 0 : character_bytes(key);
    text += bytes == 0 ? "\\x" + to_hex(key.substr(0, 1)) : std::string(key.substr(0, bytes));
    key.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return text + (key.empty() ? "\"" : "...\"");
}

std::string describe(Range range) {
  const std::string from = range.start.empty() ? "all keys" : "the keys from " + quote(range.start);
  return range.end.empty() ? from : from + " before " + quote(range.end);
}

}  // namespace plumbline::placement
