#include "nodes/controller/cache_client/namespace_json.h"

#include <utility>

#include "nodes/base/json/json.h"
#include "nodes/base/plain_json.h"

namespace plumbline::client {
namespace {

using nlohmann::json;

constexpr const char* kDeleted = "deleted";

// What lies deeper has no meaning here, and could take much memory.
json parse_flat(BytesView text) {
  if (std::optional<json> plain = parse_plain_object<json>(text)) return std::move(*plain);
  const auto keep = [](int depth, json::parse_event_t, json&) { return depth <= 1; };
  return parse_json_text(text, keep);
}

std::optional<Bytes> dump_if_utf8(const json& value) {
  try {
    return dump_json(value);
  } catch (const json::type_error&) {
    return std::nullopt;
  }
}

const std::string* find_text(const json& object, const char* name) {
  const auto field = object.find(name);
  return field == object.end() ? nullptr : field->get_ptr<const std::string*>();
}

std::optional<Revision> find_revision(const json& object) {
  const auto field = object.find("revision");
  if (field == object.end() || !field->is_number_unsigned()) return std::nullopt;
  return Revision(field->get<std::uint64_t>());
}

json item_of(const KeyWrite& write) {
  json item;
  item["key"] = write.key;
  if (write.value) {
    item["value"] = write.value->text;
    item["type"] = write.value->type;
  } else {
    item["delete"] = true;
  }
  if (write.ttl_ms) item["ttlMs"] = *write.ttl_ms;
  if (write.if_revision) item["ifRevision"] = write.if_revision->value;
  if (write.if_text) item["expected"] = *write.if_text;
  return item;
}

}  // namespace

std::optional<Bytes> batch_to_json(const std::vector<KeyWrite>& writes) {
  json batch;
  json& items = batch["items"];
  for (const KeyWrite& write : writes) items.push_back(item_of(write));
  return dump_if_utf8(batch);
}

std::optional<cache::Change> change_from_json(BytesView text) {
  const json object = parse_flat(text);
  const std::string* const key = find_text(object, "key");
  const std::string* const type = find_text(object, "type");
  if (key == nullptr || type == nullptr) return std::nullopt;
  cache::Change change{*key, std::nullopt, find_revision(object).value_or(Revision())};
  if (*type == kDeleted) return change;
  const std::string* const value = find_text(object, "value");
  if (value == nullptr) return std::nullopt;
  change.value = cache::Value{*value, *type};
  return change;
}

std::optional<Revision> revision_from_json(BytesView text) {
  return find_revision(parse_flat(text));
}

std::optional<std::string> session_from_json(BytesView text) {
  const json object = parse_flat(text);
  const std::string* const session = find_text(object, "session");
  return session == nullptr ? std::nullopt : std::optional(*session);
}

// The parser takes NUL for the end of the text.
bool is_json(BytesView text) { return text.find('\0') == BytesView::npos && is_json_text(text); }

std::optional<Bytes> array_to_json(const std::vector<std::string>& texts) {
  return dump_if_utf8(texts);
}

std::optional<std::vector<std::string>> array_from_json(BytesView text) {
  const json array = parse_flat(text);
  if (!array.is_array()) return std::nullopt;
  std::vector<std::string> texts;
  for (const json& element : array) {
    if (!element.is_string()) return std::nullopt;
    texts.push_back(element.get<std::string>());
  }
  return texts;
}

}  // namespace plumbline::client
