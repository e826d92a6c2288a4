#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/json/json.h"
#include "nodes/base/time.h"

// Reads single values of a resolved Compose file. A value of another type throws Json::exception.
namespace plumbline::compose {

using Json = nlohmann::json;
using Words = std::vector<std::string>;

// It follows the path of the key.
struct Refusal {
  std::string text;
};
[[noreturn]] void refuse_value(const Json& value, const std::string& rest);

// Null if it is missing.
const Json& member(const Json& object, const std::string& name);
const Json::array_t& list_of(const Json& value);
const Json::object_t& map_of(const Json& value);
std::string text_of(const Json& value);
Words words_of(const Json& value);
// A missing member gives an empty text, or 0.
std::string text_in(const Json& object, const std::string& name);
Duration duration_in(const Json& object, const std::string& name);
std::int64_t bytes_in(const Json& object, const std::string& name);

}  // namespace plumbline::compose
