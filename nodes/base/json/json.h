#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace plumbline {

// `Json` is nlohmann::json or nlohmann::ordered_json. `keep` is the library's callback, which can
// leave out parts of the text.

// Returns a discarded value (is_discarded()) if the text is not JSON.
template <typename Json = nlohmann::json>
Json parse_json_text(std::string_view text, const typename Json::parser_callback_t& keep = {});

// Throws Json::exception, which has the position and the cause, if the text is not JSON.
template <typename Json = nlohmann::json>
Json parse_json_or_throw(std::string_view text, const typename Json::parser_callback_t& keep = {});

// Checks the syntax without building the value.
bool is_json_text(std::string_view text);

// Returns one line, or indented lines. Throws Json::type_error if a string is not UTF-8.
template <typename Json>
std::string dump_json(const Json& value, int indent = -1);

// Returns one line, in which U+FFFD replaces bytes that are not UTF-8.
template <typename Json>
std::string dump_json_lossy(const Json& value);

}  // namespace plumbline
