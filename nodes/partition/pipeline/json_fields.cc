#include "nodes/partition/pipeline/json_fields.h"

#include <cstddef>
#include <string_view>

#include "nodes/base/json/json.h"
#include "nodes/base/quote_json.h"

namespace plumbline::pipeline {
namespace {

// The first of `stops` from `at` on that is outside of strings and brackets. REQUIRES: valid JSON.
std::size_t find_outside(BytesView json, std::size_t at, std::string_view stops) {
  for (int depth = 0; depth > 0 || stops.find(json[at]) == stops.npos; ++at) {
    if (json[at] == '{' || json[at] == '[') ++depth;
    if (json[at] == '}' || json[at] == ']') --depth;
    if (json[at] != '"') continue;
    for (++at; json[at] != '"'; ++at) at += json[at] == '\\' ? 1 : 0;
  }
  return at;
}

}  // namespace

std::optional<Bytes> with_field(BytesView object, const std::string& name,
                                const std::optional<std::string>& text) {
  // The parser skips a byte order mark, and takes a zero byte for the end.
  if (object.find('\0') != object.npos || !is_json_text(object)) return std::nullopt;
  std::size_t at = object.find_first_not_of("\xef\xbb\xbf \t\r\n");
  if (object[at] != '{') return std::nullopt;
  Bytes edited = "{";
  const auto add = [&](BytesView member) {
    edited.append(edited.size() > 1 ? "," : "").append(member);
  };
  while (object[at] != '}') {
    const std::size_t begin = at + 1;
    const std::size_t colon = find_outside(object, begin, ":}");
    at = find_outside(object, colon, ",}");
    if (colon != at && parse_json_or_throw(object.substr(begin, colon - begin)) != name)
      add(object.substr(begin, at - begin));
  }
  if (text) add(quote_json(name) + ":" + quote_json(*text));
  return edited + "}";
}

}  // namespace plumbline::pipeline
