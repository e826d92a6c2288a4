#include "nodes/base/plain_json.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "nodes/base/utf8.h"

namespace plumbline {
namespace {

bool needs_escape(char c) { return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\'; }

void skip_json_space(BytesView& json) {
  const auto is_space = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
  while (!json.empty() && is_space(json.front())) json.remove_prefix(1);
}

}  // namespace

bool is_plain_text(BytesView text) {
  // The compiler examines a block of fixed size with vector instructions.
  constexpr std::size_t kBlock = 16;
  BytesView rest = text;
  for (; rest.size() >= kBlock; rest.remove_prefix(kBlock)) {
    unsigned char found = 0;
    for (std::size_t i = 0; i < kBlock; ++i) {
      const auto byte = static_cast<unsigned char>(rest[i]);
      found |= (byte < ' ' ? 1 : 0) | (byte == '"' ? 1 : 0) | (byte == '\\' ? 1 : 0);
    }
    if (found != 0) return false;
  }
  return std::ranges::none_of(rest, needs_escape) && is_utf8(text);
}

bool take_json_mark(BytesView& json, char mark) {
  skip_json_space(json);
  if (!json.starts_with(mark)) return false;
  json.remove_prefix(1);
  return true;
}

std::optional<BytesView> take_plain_string(BytesView& json) {
  skip_json_space(json);
  const std::size_t end = json.starts_with('"') ? json.find('"', 1) : BytesView::npos;
  if (end == BytesView::npos) return std::nullopt;
  const BytesView text = json.substr(1, end - 1);
  if (!is_plain_text(text)) return std::nullopt;
  json.remove_prefix(end + 1);
  return text;
}

std::optional<std::uint64_t> take_json_digits(BytesView& json) {
  skip_json_space(json);
  std::uint64_t number = 0;
  const auto [end, problem] = std::from_chars(json.data(), json.data() + json.size(), number);
  const auto digits = static_cast<std::size_t>(end - json.data());
  if (problem != std::errc() || (digits > 1 && json.front() == '0')) return std::nullopt;
  json.remove_prefix(digits);
  return number;
}

}  // namespace plumbline
