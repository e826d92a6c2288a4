#include "nodes/base/json/json.h"

namespace plumbline {

template <typename Json>
Json parse_json_text(std::string_view text, const typename Json::parser_callback_t& keep) {
  return Json::parse(text, keep, /*allow_exceptions=*/false);
}

template <typename Json>
Json parse_json_or_throw(std::string_view text, const typename Json::parser_callback_t& keep) {
  return Json::parse(text, keep);
}

bool is_json_text(std::string_view text) { return nlohmann::json::accept(text); }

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
