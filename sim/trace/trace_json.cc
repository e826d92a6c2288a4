#include "sim/trace/trace_json.h"

#include "nodes/base/hex.h"
#include "nodes/base/utf8.h"

namespace plumbline::sim {

std::string escape_non_utf8(std::string_view text) {
  if (is_utf8(text)) return std::string(text);
  std::string result;
  while (!text.empty()) {
    const std::size_t size = character_bytes(text);
    result += size == 0 ? "\\x" + to_hex(text.substr(0, 1)) : std::string(text.substr(0, size));
    text.remove_prefix(size == 0 ? 1 : size);
  }
  return result;
}

std::string as_json(std::string_view text) {
  std::string result = "\"";
  for (const char c : escape_non_utf8(text)) {
    if (c == '"' || c == '\\') result.push_back('\\');
    if (static_cast<unsigned char>(c) < 0x20) {
      result += "\\u00" + to_hex({&c, 1});
    } else {
      result.push_back(c);
    }
  }
  return result + "\"";
}

}  // namespace plumbline::sim
