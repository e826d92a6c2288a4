#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/bytes.h"

// A short cut for JSON without escapes, which a library would examine byte by byte.
namespace plumbline {

// JSON has this text as it is, between quotes.
bool is_plain_text(BytesView text);

// Each removes white space and one token from the front. After a failure, only white space is gone.
bool take_json_mark(BytesView& json, char mark);
std::optional<BytesView> take_plain_string(BytesView& json);
std::optional<std::uint64_t> take_json_digits(BytesView& json);

// An object whose members are plain texts and whole numbers without a sign, as nlohmann/json would
// parse it. None: the text is something else, which may or may not be JSON.
template <class Json>
std::optional<Json> parse_plain_object(BytesView json) {
  if (!take_json_mark(json, '{')) return std::nullopt;
  Json object = Json::object();
  do {
    const std::optional<BytesView> name = take_plain_string(json);
    if (!name || !take_json_mark(json, ':')) return std::nullopt;
    if (const std::optional<BytesView> text = take_plain_string(json)) {
      object[std::string(*name)] = std::string(*text);
    } else if (const std::optional<std::uint64_t> number = take_json_digits(json)) {
      object[std::string(*name)] = *number;
    } else {
      return std::nullopt;
    }
  } while (take_json_mark(json, ','));
  const bool is_closed = take_json_mark(json, '}');
  if (!is_closed || json.find_first_not_of(" \t\r\n") != BytesView::npos) return std::nullopt;
  return std::optional<Json>(std::in_place, std::move(object));
}

}  // namespace plumbline
