#include "sim/linux/inputs/escapes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"

namespace plumbline::inputs {
namespace {

// The bytes that an escape stands for, and its own length, which is 0 if there is none.
struct Unescaped {
  std::string bytes = {};
  std::size_t size = 0;
};

// JSON within JSON has more than one backslash.
Unescaped read_backslash(std::string_view text) {
  const std::size_t at = text.find_first_not_of('\\');
  if (at == std::string_view::npos) return {};
  if (const auto byte = from_hex(text.substr(at + 1, 2)); byte && !byte->empty() && text[at] == 'x')
    return {*byte, at + 3};
  const std::string_view digits = text.substr(at + 1, 4);
  const auto code = parse_number<std::uint32_t>(digits, 16);
  if (text[at] != 'u' || digits.size() < 4 || !code)
    return {{text[at] == 't' ? '\t' : text[at]}, at + 1};
  const std::size_t low = text.find_first_not_of('\\', at + 5);
  if (*code >> 10 != 0x36 || low == std::string_view::npos || low + 5 > text.size())
    return {encode_utf8(*code), at + 5};
  const std::uint32_t rest = parse_number<std::uint32_t>(text.substr(low + 1, 4), 16).value_or(0);
  return {encode_utf8(0x10000 + ((*code & 0x3ff) << 10) + (rest & 0x3ff)), low + 5};
}

Unescaped read_entity(std::string_view text) {
  constexpr std::pair<std::string_view, char> kNamed[] = {
      {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}};
  for (const auto& [entity, character] : kNamed) {
    if (text.starts_with(entity)) return {{character}, entity.size()};
  }
  const std::size_t end = text.substr(0, 10).find(';');
  if (!text.starts_with("&#") || end == std::string_view::npos) return {};
  const std::size_t first = text[2] == 'x' ? 3 : 2;
  const auto code =
      parse_number<std::uint32_t>(text.substr(first, end - first), first == 3 ? 16 : 10);
  return code ? Unescaped{encode_utf8(*code), end + 1} : Unescaped{};
}

Unescaped read_escape(std::string_view text) {
  if (text.starts_with('\\')) return read_backslash(text);
  if (text.starts_with('&')) return read_entity(text);
  if (text.starts_with('+')) return {" ", 1};
  if (text.starts_with(R"('\'')")) return {"'", 4};
  if (!text.starts_with('%') || text.size() < 3) return {};
  const std::optional<std::string> byte = from_hex(text.substr(1, 2));
  return byte ? Unescaped{*byte, 3} : Unescaped{};
}

std::size_t count_backslashes(std::string_view text) {
  return std::min(text.size(), text.find_first_not_of('\\'));
}

}  // namespace

CommonStart common_start(std::string_view text, std::string_view value) {
  // The value itself may look like an escape.
  const auto plain =
      static_cast<std::size_t>(std::ranges::mismatch(text, value).in1 - text.begin());
  CommonStart common;
  while (plain < value.size() && common.of_text < text.size() && common.of_value < value.size()) {
    const std::string_view rest = text.substr(common.of_text);
    const std::string_view wanted = value.substr(common.of_value);
    CommonStart step{1, 1};
    if (rest[0] == '\\' && wanted[0] == '\\') {
      step = {count_backslashes(rest), count_backslashes(wanted)};
    } else if (const Unescaped one = read_escape(rest);
               one.size > 0 && wanted.starts_with(one.bytes)) {
      step = {one.size, one.bytes.size()};
    } else if (rest[0] != wanted[0]) {
      break;
    }
    common = {common.of_text + step.of_text, common.of_value + step.of_value};
  }
  return common.of_value > plain ? common : CommonStart{plain, plain};
}

bool ends_with_escape(std::string_view text) {
  const auto has = [&](std::size_t from_end, std::string_view start) {
    return text.size() >= from_end && text.substr(text.size() - from_end).starts_with(start);
  };
  const bool is_colour = text.ends_with('m') && (has(3, "[") || has(4, "[") || has(4, ";"));
  return has(2, "\\") || has(3, "%") || has(4, "\\x") || has(6, "\\u") || is_colour;
}

}  // namespace plumbline::inputs
