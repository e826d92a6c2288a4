#include "reports/json_fields.h"

#include <utility>

#include "checker/history/text.h"
#include "checker/history/whole_file.h"

namespace plumbline::reports {
namespace {

const Json kNull;

std::optional<std::uint64_t> seed_from(std::string_view text) {
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  return checker::whole_number<std::uint64_t>(text.substr(is_hex ? 2 : 0), is_hex ? 16 : 10);
}

}  // namespace

const Json& member(const Json& object, const char* name) {
  if (!object.is_object()) return kNull;
  const auto found = object.find(name);
  return found == object.end() ? kNull : *found;
}

std::string text_in(const Json& object, const char* name) {
  const Json& field = member(object, name);
  if (field.is_string()) return field.get<std::string>();
  return field.is_null() ? std::string() : dumped(field);
}

std::vector<std::string> texts_in(const Json& json) {
  std::vector<std::string> texts;
  for (const Json& text : json) {
    if (text.is_string()) texts.push_back(text.get<std::string>());
  }
  return texts;
}

std::uint64_t count_in(const Json& object, const char* name) {
  const Json& field = member(object, name);
  if (field.is_number_unsigned()) return field.get<std::uint64_t>();
  const std::optional<double> number = number_in(object, name);
  return number && *number >= 0 && *number < 1.8e19 ? static_cast<std::uint64_t>(*number) : 0;
}

std::optional<double> number_in(const Json& object, const char* name) {
  const Json& field = member(object, name);
  return field.is_number() ? std::optional(field.get<double>()) : std::nullopt;
}

std::optional<std::uint64_t> seed_in(const Json& object, const char* name) {
  const Json& field = member(object, name);
  if (field.is_number_unsigned()) return field.get<std::uint64_t>();
  return field.is_string() ? seed_from(field.get_ref<const std::string&>()) : std::nullopt;
}

std::optional<std::string> file_content(const std::string& path) {
  constexpr std::uint64_t kMibMax = 16 << 10;  // the results of millions of seeds
  checker::Result<std::string> content = checker::read_whole_file(path, kMibMax);
  return content ? std::optional(std::move(content.value())) : std::nullopt;
}

Json parsed(const std::string& text) { return Json::parse(text, nullptr, false); }

std::string dumped(const Json& json, int indent) {
  return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

}  // namespace plumbline::reports
