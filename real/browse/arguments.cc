#include "real/browse/arguments.h"

#include <limits>
#include <set>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/controller/json.h"

namespace plumbline::browse {
namespace {

using nlohmann::json;

constexpr std::int64_t kWaitMsMax = 30'000;

bool is_listed(const std::string& name, std::string_view names) {
  return (", " + std::string(names) + ",").find(", " + name + ",") != std::string::npos;
}

// Reads the members of one object. An absent or wrong one reads as empty.
class Fields {
 public:
  // `problem` keeps the first one.
  Fields(const json& object, std::string_view names, std::string& problem)
      : object_(object), problem_(problem) {
    require(object.is_object(), "expected a JSON object in UTF-8");
    for (auto one = object.begin(); problem.empty() && one != object.end(); ++one) {
      require(is_listed(one.key(), names), "unexpected member " + one.key().substr(0, 100) +
                                               "; the members are: " + std::string(names));
    }
  }

  bool require(bool holds, const std::string& otherwise) {
    if (!holds && problem_.empty()) problem_ = otherwise;
    return holds;
  }
  bool has(const std::string& name, json::value_t type, const char* what) {
    return object_.contains(name) &&
           require(object_[name].type() == type, name + " must be " + what);
  }

  std::string text(const char* name) {
    return has(name, json::value_t::string, "a string") ? object_[name].get<std::string>() : "";
  }
  Bytes bytes(const char* name) {
    std::optional<Bytes> decoded = decode_base64(text(name));
    require(decoded.has_value(), name + std::string(" must be Base64, as aGVsbG8= for hello"));
    return std::move(decoded).value_or("");
  }
  Bytes key() {
    Bytes key = bytes("key");
    require(!key.empty(), "the key is empty; a key has at least one byte");
    return key;
  }
  bool flag(const char* name) {
    return has(name, json::value_t::boolean, "true or false") && object_[name].get<bool>();
  }
  std::int64_t number(const char* name,
                      std::int64_t most = std::numeric_limits<std::int64_t>::max()) {
    const bool fits = has(name, json::value_t::number_unsigned, "a whole number from 0") &&
                      require(std::cmp_less_equal(object_[name].get<std::uint64_t>(), most),
                              name + (" must be at most " + std::to_string(most)));
    return fits ? object_[name].get<std::int64_t>() : 0;
  }
  std::optional<Revision> revision(const char* name) {
    if (!object_.contains(name)) return std::nullopt;
    return Revision(static_cast<std::uint64_t>(number(name)));
  }

 private:
  const json& object_;
  std::string& problem_;
};

Write parse_write(const json& object, std::string& problem) {
  Fields fields(object, "key, value, delete, type, ttl, keepTtl, ifRevision", problem);
  Write write{.key = fields.key(),
              .type = fields.text("type"),
              .ttl = fields.number("ttl", namespaces::kTtlMsMax / 1000),
              .keeps_ttl = fields.flag("keepTtl"),
              .if_revision = fields.revision("ifRevision")};
  if (object.contains("value")) write.value = fields.bytes("value");
  fields.require(write.value.has_value() != fields.flag("delete"), "send either value or delete");
  fields.require(!write.keeps_ttl || (write.ttl == 0 && write.if_revision > Revision()),
                 "keepTtl needs the key's revision as ifRevision, and no ttl");
  return write;
}

}  // namespace

Result<Arguments> parse_arguments(BytesView body, std::string_view names) {
  if (controller::has_too_many_parts(body)) {
    return Error{Errc::kInvalid, "the JSON has too many elements; send fewer writes"};
  }
  const json object = parse_json_text(body);
  std::string problem;
  Fields fields(object, names, problem);
  Arguments arguments{.space = fields.text("namespace"),
                      .key = is_listed("key", names) ? fields.key() : "",
                      .prefix = fields.bytes("prefix"),
                      .separator = fields.bytes("separator"),
                      .after = fields.bytes("after"),
                      .text = fields.bytes("text"),
                      .revision = fields.revision("revision"),
                      .skip = static_cast<std::uint64_t>(fields.number("skip")),
                      .wait_ms = fields.number("waitMs", kWaitMsMax),
                      .rights = fields.text("rights"),
                      .values = fields.flag("values"),
                      .names_only = fields.flag("namesOnly")};
  if (is_listed("writes", names)) {
    const bool has_writes = fields.has("writes", json::value_t::array, "a list");
    const std::size_t count = has_writes ? object["writes"].size() : 0;
    fields.require(count >= 1 && count <= kWritesMax,
                   "send 1 to " + std::to_string(kWritesMax) + " writes");
    std::set<Bytes> keys;
    for (std::size_t i = 0; i < count && problem.empty(); ++i) {
      arguments.writes.push_back(parse_write(object["writes"][i], problem));
      fields.require(keys.insert(arguments.writes.back().key).second, "two writes have one key");
    }
  }
  if (problem.empty()) return arguments;
  return Error{Errc::kInvalid, problem};
}

}  // namespace plumbline::browse
