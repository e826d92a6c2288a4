#include "nodes/controller/json.h"

#include <limits>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/plain_json.h"
#include "nodes/base/quote_json.h"

namespace plumbline::controller {
namespace {

using namespaces::Item;
using namespaces::Type;
using namespaces::Value;
using nlohmann::json;

constexpr std::size_t kPartsMax = 8 * namespaces::kItemsMax;
constexpr std::size_t kRightsMax = 1000;
constexpr std::int64_t kIntMax = std::numeric_limits<std::int64_t>::max();

// Takes the members out of one object, and keeps the first problem.
class Members {
 public:
  explicit Members(json object) : object_(std::move(object)) {
    if (!object_.is_object()) fail("expected a JSON object in UTF-8");
  }

  void fail(std::string why) {
    if (problem_.empty()) problem_ = std::move(why);
  }
  std::optional<std::string> text(const char* name) {
    json member = take(name, &json::is_string, "a JSON string, in quotes");
    if (member.is_null()) return std::nullopt;
    return std::move(member.get_ref<std::string&>());
  }
  bool flag(const char* name) { return take(name, &json::is_boolean, "true or false") == true; }
  json list(const char* name) { return take(name, &json::is_array, "a list"); }
  std::optional<std::int64_t> number(const char* name, std::int64_t least,
                                     std::int64_t most = kIntMax) {
    const json member = take(name, &json::is_number_integer, "a whole number of 64 bits");
    if (member.is_null()) return std::nullopt;
    const auto value = member.get<std::int64_t>();
    const bool overflows = member.is_number_unsigned() && value < 0;
    if (!overflows && least <= value && value <= most) return value;
    fail(name + (" must be from " + std::to_string(least) + " to " + std::to_string(most)));
    return std::nullopt;
  }
  std::optional<Revision> revision(const char* name) {
    const auto value = number(name, 0);
    return value ? std::optional(Revision(static_cast<std::uint64_t>(*value))) : std::nullopt;
  }
  void ignore(const char* name) {
    if (object_.is_object()) object_.erase(name);
  }

  // Other members are refused: otherwise a mistyped condition would be no condition.
  template <class T>
  Result<T> finish(T result) {
    if (problem_.empty() && !object_.empty()) {
      fail("unexpected member " + quote(object_.begin().key().substr(0, 100)) +
           "; see /openapi.json");
    }
    if (problem_.empty()) return result;
    return Error{Errc::kInvalid, problem_};
  }

 private:
  // Null if there is none.
  json take(const char* name, bool (json::*has_kind)() const, const char* kind) {
    const auto found = object_.find(name);
    if (found == object_.end()) return {};
    json member = std::move(*found);
    object_.erase(found);
    if ((member.*has_kind)()) return member;
    fail(std::string(name) + " must be " + kind);
    return {};
  }

  json object_;
  std::string problem_;
};

Members parse_body(BytesView text) {
  if (std::optional<json> plain = parse_plain_object<json>(text)) return Members(std::move(*plain));
  return Members(text.empty() ? json::object() : parse_json_text(text));
}

Value take_value(Members& members) {
  std::optional<std::string> text = members.text("value");
  const std::string name = members.text("type").value_or("");
  const std::optional<Type> type = name.empty() ? Type::kString : namespaces::type_of(name);
  if (!text) members.fail(R"(value required: {"value": "100", "type": "int"})");
  if (!type)
    members.fail("invalid type " + name.substr(0, 100) +
                 "; use string, int, double, bool or bytes");
  if (!text || !type) return {};
  if (*type != Type::kBytes) return {*type, std::move(*text)};
  std::optional<Bytes> bytes = decode_base64(*text);
  if (bytes && encode_base64(*bytes) == *text) return {Type::kBytes, std::move(*bytes)};
  members.fail("the value is no Base64, as aGVsbG8= for hello");
  return {};
}

Item take_conditions(Members& members) {
  return {.if_revision = members.revision("ifRevision"), .expected = members.text("expected")};
}

Item take_put(Members& members) {
  Item item = take_conditions(members);
  item.value = take_value(members);
  const auto ttl = members.number("ttl", 1, namespaces::kTtlMsMax / 1000);
  const auto ttl_ms = members.number("ttlMs", 1, namespaces::kTtlMsMax);
  if (ttl && ttl_ms) members.fail("send ttl or ttlMs, not both");
  item.ttl_ms = ttl ? *ttl * 1000 : ttl_ms.value_or(0);
  // A client may send back what it has read.
  for (const char* const name : {"namespace", "key", "updatedAt", "revision"}) members.ignore(name);
  return item;
}

Item take_item(Members& members) {
  std::string key = members.text("key").value_or("");
  if (key.empty()) members.fail("key required");
  Item item = members.flag("delete") ? take_conditions(members) : take_put(members);
  item.key = std::move(key);
  return item;
}

access::Permission take_permission(Members& members) {
  const auto space = members.text("namespace");
  const auto prefix = members.text("prefix");
  if (space.has_value() == prefix.has_value()) members.fail("send either namespace or prefix");
  const std::string name = space.value_or(prefix.value_or(""));
  const auto problem = namespaces::problem_of_name("namespace", name);
  if (problem && prefix != "") members.fail(problem->text);
  return {space ? KeyRange{.key = name} : namespaces::names_with(name), members.flag("read"),
          members.flag("write")};
}

// A list of at least one object.
template <class T>
std::vector<T> take_all(Members& members, const char* name, T (*take_one)(Members&)) {
  std::vector<T> all;
  for (json& object : members.list(name)) {
    Members inner(std::move(object));
    Result<T> one = inner.finish(take_one(inner));
    if (!one) {
      members.fail("item " + std::to_string(all.size() + 1) + ": " + one.error().detail);
      break;
    }
    all.push_back(std::move(*one));
  }
  if (all.empty()) members.fail(std::string(name) + " required: a list with at least one object");
  return all;
}

}  // namespace

Result<Item> put_from_json(BytesView text) {
  Members members = parse_body(text);
  return members.finish(take_put(members));
}

Result<Item> delete_from_json(BytesView text) {
  Members members = parse_body(text);
  return members.finish(take_conditions(members));
}

Result<Item> increment_from_json(BytesView text) {
  Members members = parse_body(text);
  Item item = take_conditions(members);
  item.delta = members.number("delta", -kIntMax - 1).value_or(1);
  return members.finish(std::move(item));
}

Result<Item> restore_from_json(BytesView text) {
  Members members = parse_body(text);
  Item item = take_conditions(members);
  item.restore = members.revision("revision");
  if (!item.restore) members.fail(R"(revision required: {"revision": 7})");
  return members.finish(std::move(item));
}

Result<std::vector<Item>> items_from_json(BytesView text) {
  Members members = parse_body(text);
  return members.finish(take_all(members, "items", take_item));
}

Result<access::Token> token_from_json(BytesView text) {
  Members members = parse_body(text);
  const std::string secret = members.text("secret").value_or("");
  if (const auto problem = access::problem_of_secret(secret)) members.fail(*problem);
  access::Token token{.digest = access::digest_of(secret),
                      .permissions = take_all(members, "rights", take_permission)};
  if (token.permissions.size() > kRightsMax) {
    members.fail("a token has at most " + std::to_string(kRightsMax) + " rights; use a prefix");
  }
  return members.finish(std::move(token));
}

bool has_too_many_parts(BytesView text) {
  if (text.size() <= kPartsMax) return false;
  std::size_t parts = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && parts <= kPartsMax; ++i) {
    const char c = text[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (!in_string && (c == ',' || c == '[' || c == '{')) ++parts;
  }
  return parts > kPartsMax;
}

Bytes quote(std::string_view text) { return quote_json(text); }

void append_element(Bytes& list, BytesView element) {
  if (!list.empty()) list += ',';
  list += element;
}

Bytes names_of(std::string_view space, std::string_view key) {
  return "\"namespace\":" + quote(space) + ",\"key\":" + quote(key);
}

Bytes members_of(const Value& value) {
  return "\"value\":" + quote(text_of(value)) + ",\"type\":\"" + name_of(value.type) + "\"";
}

Bytes members_of(const std::optional<Value>& value) {
  return value ? members_of(*value) : R"("type":"deleted")";
}

Bytes event_to_json(std::string_view space, const namespaces::Write& write, Revision revision) {
  return "{" + names_of(space, write.key) + "," + members_of(write.value) +
         and_number("revision", revision.value) + "}";
}

}  // namespace plumbline::controller
