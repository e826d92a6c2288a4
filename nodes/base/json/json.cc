#include "nodes/base/json/json.h"

namespace plumbline {
namespace {

// The library takes a zero byte for the end, and would drop what follows. So it gets a byte that it
// refuses in that place.
auto without_false_end(std::string_view text, const auto& parse) {
  const std::size_t zero = text.find('\0');
  if (text.find_first_not_of('\0', zero) == std::string_view::npos) return parse(text);
  return parse(std::string(text.substr(0, zero)) + '\x01');
}

}  // namespace

template <typename Json>
Json parse_json_text(std::string_view text, const typename Json::parser_callback_t& keep) {
  return without_false_end(text, [&](std::string_view all) {
    return Json::parse(all, keep, /*allow_exceptions=*/false);
  });
}

template <typename Json>
Json parse_json_or_throw(std::string_view text, const typename Json::parser_callback_t& keep) {
  return without_false_end(text, [&](std::string_view all) { return Json::parse(all, keep); });
}

bool is_json_text(std::string_view text) {
  return without_false_end(text, [](std::string_view all) { return nlohmann::json::accept(all); });
}

template <typename Json>
std::string dump_json(const Json& value, int indent) {
  return value.dump(indent);
}

template <typename Json>
std::string dump_json_lossy(const Json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

using nlohmann::json;
template json parse_json_text(std::string_view, const json::parser_callback_t&);
template json parse_json_or_throw(std::string_view, const json::parser_callback_t&);
template std::string dump_json(const json&, int);
template std::string dump_json_lossy(const json&);

using nlohmann::ordered_json;
template ordered_json parse_json_text(std::string_view, const ordered_json::parser_callback_t&);
template ordered_json parse_json_or_throw(std::string_view, const ordered_json::parser_callback_t&);
template std::string dump_json(const ordered_json&, int);
template std::string dump_json_lossy(const ordered_json&);

}  // namespace plumbline
