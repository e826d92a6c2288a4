#include "scenarios/subjects/compose/values.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <optional>
#include <string_view>

#include "nodes/base/for_terminal.h"
#include "nodes/base/parse_number.h"
#include "real/command_line/go_duration.h"

namespace plumbline::compose {

void refuse_value(const Json& value, const std::string& rest) {
  throw Refusal{for_terminal(dump_json_lossy(value).substr(0, 200)) + " " + rest};
}

// Compose doubles each dollar sign, so that its output can be read again.
std::string text_of(const Json& value) {
  if (value.is_number() || value.is_boolean()) return dump_json(value);
  std::string text = value.get<std::string>();
  if (text.find('\0') != std::string::npos) refuse_value(value, "has a zero byte; remove it");
  for (std::size_t at = 0; (at = text.find("$$", at)) != std::string::npos;) text.erase(at++, 1);
  return text;
}

const Json& member(const Json& object, const std::string& name) {
  static const Json kNull;
  if (object.is_null()) return kNull;
  const auto& members = object.get_ref<const Json::object_t&>();
  return members.contains(name) ? members.at(name) : kNull;
}

std::string text_in(const Json& object, const std::string& name) {
  return member(object, name).is_null() ? "" : text_of(member(object, name));
}

const Json::array_t& list_of(const Json& value) { return value.get_ref<const Json::array_t&>(); }
const Json::object_t& map_of(const Json& value) { return value.get_ref<const Json::object_t&>(); }

Words words_of(const Json& value) {
  Words words;
  for (const Json& one : list_of(value)) words.push_back(text_of(one));
  return words;
}

Duration duration_in(const Json& object, const std::string& name) {
  if (member(object, name).is_null()) return {};
  const std::optional<Duration> time = parse_go_duration(text_in(object, name));
  if (!time || *time > seconds(3'600))
    refuse_value(member(object, name), "is no duration of up to an hour, such as 5s");
  return *time;
}

// Compose prints a number of bytes. People write units, which are all powers of 1024.
std::int64_t bytes_in(const Json& object, const std::string& name) {
  std::string text = text_in(object, name);
  if (text.empty() || text == "-1") return text.empty() ? 0 : -1;
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
  if (text.ends_with('b')) text.pop_back();
  const std::size_t power = text.empty() ? 0 : std::string_view("kmg").find(text.back()) + 1;
  if (power > 0) text.pop_back();
  const std::optional<std::uint64_t> number = parse_number<std::uint64_t>(text);
  if (!number || *number > std::uint64_t{1} << (50 - 10 * power))
    refuse_value(member(object, name), "is no size; write one such as 512m");
  return static_cast<std::int64_t>(*number << 10 * power);
}

}  // namespace plumbline::compose
