#include "tests/scenarios/etcd/route_fields.h"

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

}  // namespace

Names fields_in_openapi(BytesView document) {
  const json parsed = parse_json_or_throw(document);
  const json::json_pointer body("/requestBody/content/application~1json/schema");
  Names names;
  for (const auto& [path, operations] : parsed.at("paths").items()) {
    for (const auto& [method, operation] : operations.items()) {
      const std::string route = route_name(method, path);
      for (const json& parameter : operation.at("parameters")) {
        const std::string name = parameter.at("name");
        if (parameter.at("in") == "query") names.insert(route + " query " + name);
        if (parameter.at("in") == "header") names.insert(route + " header " + lower_case(name));
      }
      if (operation.contains(body)) add_properties(parsed, operation[body], route + " body", names);
    }
  }
  return names;
}

Names fields_in_request(const std::string& route, const http1::Request& request) {
  constexpr int kLevelsMax = 8;  // a bad request may nest deeper than a fiber's stack allows
  Names names;
  for (const auto& header : request.headers) names.insert(route + " header " + header.first);
  for (const auto& parameter : http1::parse_query(request.query).value_or(http1::Headers())) {
    names.insert(route + " query " + parameter.first);
  }
  add_members(parse_json_text(request.body), route + " body", kLevelsMax, names);
  return names;
}

}  // namespace plumbline::scenarios
