#include "tests/scenarios/stores/etcd/route_fields.h"

#include <cctype>

#include "network/http1/path.h"
#include "nodes/base/json/json.h"
#include "nodes/base/lower_case.h"

namespace plumbline::scenarios {
namespace {

using nlohmann::json;

// As the controller's router passes it to the server.
std::string route_name(std::string method, const std::string& path) {
  for (char& letter : method) letter = static_cast<char>(std::toupper(letter));
  std::string name = "route " + method + " ";
  for (const std::string& part : http1::split_path(path)) {
    name += "/" + (part == "{namespace}" ? "*" : part.starts_with('{') ? "**" : part);
  }
  return name;
}

void add_properties(const json& document, const json& schema, const std::string& prefix,
                    Names& names) {
  if (schema.contains("$ref")) {
    const json::json_pointer target(schema["$ref"].get<std::string>().substr(1));
    add_properties(document, document.at(target), prefix, names);
  }
  if (schema.contains("items")) add_properties(document, schema["items"], prefix, names);
  if (!schema.contains("properties")) return;
  for (const auto& [name, inner] : schema["properties"].items()) {
    names.insert(prefix + "." + name);
    add_properties(document, inner, prefix + "." + name, names);
  }
}

void add_members(const json& value, const std::string& prefix, int levels, Names& names) {
  if (!value.is_structured() || levels == 0) return;
  for (const auto& [key, inner] : value.items()) {
    const std::string name = value.is_object() ? prefix + "." + key : prefix;
    names.insert(name);
    add_members(inner, name, levels - 1, names);
  }
}

// Adds the options of one route, and each pair of those that are not within another.
void add_with_pairs(const std::string& route, const Names& options, Names& names) {
  const auto is_outer = [](const std::string& one) { return one.find('.') == one.rfind('.'); };
  for (const std::string& one : options) {
    names.insert(route + one);
    for (const std::string& other : options) {
      if (one < other && is_outer(one) && is_outer(other))
        names.insert((route + one).append(" with").append(other));
    }
  }
}

}  // namespace

Names fields_in_openapi(BytesView document) {
  const json parsed = parse_json_or_throw(document);
  const json::json_pointer body("/requestBody/content/application~1json/schema");
  Names names;
  for (const auto& [path, operations] : parsed.at("paths").items()) {
    for (const auto& [method, operation] : operations.items()) {
      Names options;
      for (const json& parameter : operation.at("parameters")) {
        const std::string name = parameter.at("name");
        if (parameter.at("in") == "query") options.insert(" query " + name);
        if (parameter.at("in") == "header") options.insert(" header " + lower_case(name));
      }
      if (operation.contains(body)) add_properties(parsed, operation[body], " body", options);
      add_with_pairs(route_name(method, path), options, names);
    }
  }
  return names;
}

Names fields_in_request(const std::string& route, const http1::Request& request) {
  constexpr int kLevelsMax = 8;  // a bad request may nest deeper than a fiber's stack allows
  Names options;
  for (const auto& header : request.headers) options.insert(" header " + header.first);
  for (const auto& parameter : http1::parse_query(request.query).value_or(http1::Headers())) {
    options.insert(" query " + parameter.first);
  }
  add_members(parse_json_text(request.body), " body", kLevelsMax, options);
  Names names;
  add_with_pairs(route, options, names);
  return names;
}

}  // namespace plumbline::scenarios
