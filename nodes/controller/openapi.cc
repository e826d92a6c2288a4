#include <map>
#include <string>

#include "network/http1/path.h"
#include "nodes/base/lower_case.h"
#include "nodes/controller/json.h"
#include "nodes/controller/route.h"

namespace plumbline::controller {
namespace {

using Schemas = std::map<std::string, Bytes>;

Bytes object_of(const Schemas& members) {
  Bytes list;
  for (const auto& [name, value] : members) append_element(list, quote(name) + ":" + value);
  return "{" + list + "}";
}

Bytes reference(const std::string& name) {
  return R"({"$ref":"#/components/schemas/)" + name + "\"}";
}
Bytes list_schema(const Bytes& item) { return R"({"type":"array","items":)" + item + "}"; }
Bytes schema(Schemas members, const Schemas& further = {}) {
  members.insert(further.begin(), further.end());
  return R"({"type":"object","properties":)" + object_of(members) + "}";
}

Schemas all_schemas() {
  const Bytes text = R"({"type":"string"})";
  const Bytes number = R"({"type":"integer","format":"int64"})";
  const Bytes flag = R"({"type":"boolean"})";
  const Bytes type = R"({"type":"string","enum":["string","int","double","bool","bytes"]})";
  const Schemas names = {{"namespace", text}, {"key", text}};
  const Schemas conditions = {{"ifRevision", number}, {"expected", text}};
  Schemas put = conditions;
  put.insert({{"value", text}, {"type", type}, {"ttl", number}, {"ttlMs", number}});
  const Bytes hot = list_schema(schema(names, {{"count", number}}));
  const Bytes rights =
      list_schema(schema({{"namespace", text}, {"prefix", text}, {"read", flag}, {"write", flag}}));
  const Bytes version =
      schema({{"revision", number}, {"value", text}, {"type", text}, {"updatedAt", number}});
  Schemas all;
  all["Put"] = schema(put);
  all["Batch"] = schema({{"items", list_schema(schema(put, {{"key", text}, {"delete", flag}}))}});
  all["Increment"] = schema(conditions, {{"delta", number}});
  all["Restore"] = schema(conditions, {{"revision", number}});
  all["Token"] = schema({{"secret", text}, {"rights", rights}});
  all["Entry"] = schema(names, {{"value", text},
                                {"type", type},
                                {"updatedAt", number},
                                {"revision", number},
                                {"ttlMs", number},
                                {"length", number}});
  all["Entries"] = list_schema(reference("Entry"));
  all["Count"] = schema({{"namespace", text}, {"count", number}});
  all["Keys"] = schema({{"namespace", text}, {"keys", list_schema(text)}});
  all["Namespaces"] = schema({{"namespaces", list_schema(text)}});
  all["History"] = schema(names, {{"versions", list_schema(version)}, {"more", flag}});
  all["Session"] = schema({{"session", text}});
  all["Tokens"] = schema({{"tokens", list_schema(schema({{"name", text}, {"rights", rights}}))}});
  all["Usage"] = schema({{"namespace", text},
                         {"keys", number},
                         {"bytes", number},
                         {"storedBytes", number},
                         {"revision", number}});
  all["Statistics"] = schema(
      {{"mostRead", hot}, {"mostWritten", hot}, {"namespaces", list_schema(reference("Usage"))}});
  return all;
}

Bytes describe(const Parameter& parameter) {
  Bytes values = R"("type":"string")";
  if (parameter.kind == Parameter::Kind::kSwitch)
    values += ",\"enum\":[" + quote(parameter.on) + "]";
  if (parameter.kind == Parameter::Kind::kNumber) {
    values = R"("type":"integer","format":"int64")" + and_number("minimum", parameter.least) +
             and_number("maximum", parameter.most);
  }
  return object_of({{"name", quote(parameter.name)},
                    {"in", quote(parameter.kind == Parameter::Kind::kHeader ? "header" : "query")},
                    {"description", quote(parameter.meaning)},
                    {"schema", "{" + values + "}"}});
}

Bytes content_of(const std::string& type, const std::string& name) {
  return "{" + quote(type) + ":{" + (name.empty() ? "" : "\"schema\":" + reference(name)) + "}}";
}

Bytes describe(const Route& route) {
  Bytes parameters;
  for (const std::string& part : http1::split_path(route.path)) {
    if (!part.starts_with('{')) continue;
    append_element(parameters,
                   R"({"in":"path","required":true,"schema":{"type":"string"},"name":)" +
                       quote(part.substr(1, part.size() - 2)) + "}");
  }
  for (const Parameter& one : route.parameters) append_element(parameters, describe(one));
  Schemas done = {{"description", quote("Done")}};
  if (route.status != 204) done["content"] = content_of(route.content_type, route.answer);
  const Schemas failed = {
      {"description", quote("The reason. Only after 504 may the request have changed something.")},
      {"content", content_of("text/plain", "")}};
  Schemas operation = {{"summary", quote(route.summary)}, {"parameters", "[" + parameters + "]"}};
  operation["responses"] =
      object_of({{std::to_string(route.status), object_of(done)}, {"default", object_of(failed)}});
  if (!route.body.empty()) {
    operation["requestBody"] = "{\"content\":" + content_of("application/json", route.body) + "}";
  }
  return object_of(operation);
}

}  // namespace

Bytes to_openapi(const std::vector<Route>& routes) {
  std::map<std::string, Schemas> operations;
  for (const Route& route : routes) {
    operations[route.path][lower_case(route.method)] = describe(route);
  }
  Schemas paths;
  for (const auto& [path, methods] : operations) paths[path] = object_of(methods);
  const Schemas components = {
      {"schemas", object_of(all_schemas())},
      {"securitySchemes", R"({"token":{"type":"http","scheme":"bearer"}})"}};
  return object_of({{"openapi", quote("3.0.3")},
                    {"info", R"({"title":"Plumbline controller","version":"1"})"},
                    {"security", R"([{},{"token":[]}])"},
                    {"paths", object_of(paths)},
                    {"components", object_of(components)}});
}

}  // namespace plumbline::controller
