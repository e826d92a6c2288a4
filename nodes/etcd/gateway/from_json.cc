#include "nodes/etcd/gateway/from_json.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

using Kind = Field::Kind;

std::string describe(const Field& field) {
  switch (field.kind) {
    case Kind::kMessage: return "an object";
    case Kind::kBytes: return "Base64, such as \"aGVsbG8=\" for hello";
    case Kind::kString: return "a string";
    case Kind::kBool: return "true or false";
    case Kind::kInt64: return "an integer of 64 bits";
    case Kind::kUint64: return "an unsigned integer of 64 bits";
    case Kind::kUint32: return "an unsigned integer of 32 bits";
    case Kind::kEnum: break;
  }
  std::string names;
  for (const auto& [name, value] : field.type->values) {
    names.append(names.empty() ? "one of " : ", ").append(name);
  }
  return names;
}

// Rewrites "1.5e3" as "1500", with no rounding. Empty if the number is no integer, or far too long.
std::string without_exponent(BytesView text) {
  constexpr std::int64_t kDigitsMax = 20;
  const BytesView mantissa = text.substr(0, text.find_first_of("eE"));
  BytesView power = mantissa == text ? "0" : text.substr(mantissa.size() + 1);
  if (power.starts_with('+') && !power.starts_with("+-")) power.remove_prefix(1);
  const std::optional<std::int32_t> exponent = parse_number<std::int32_t>(power);
  const std::string sign = mantissa.starts_with('-') ? "-" : "";
  std::string digits(mantissa.substr(sign.size()));
  const std::size_t point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  if (!exponent || point == 0 || digits.find_first_not_of("0123456789") != digits.npos) return {};
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.empty()) return "0";
  const std::int64_t zeros = static_cast<std::int64_t>(point) + *exponent - std::ssize(digits);
  if (zeros < 0 || zeros > kDigitsMax) return {};
  return sign + digits + std::string(static_cast<std::size_t>(zeros), '0');
}

template <class Number>
std::optional<std::uint64_t> parse_as(BytesView text) {
  const std::optional<Number> number = parse_number<Number>(without_exponent(text));
  return number ? std::optional(static_cast<std::uint64_t>(*number)) : std::nullopt;
}

std::optional<std::uint64_t> number_in(const Field& field, BytesView text) {
  if (field.kind == Kind::kInt64) return parse_as<std::int64_t>(text);
  if (field.kind == Kind::kUint64) return parse_as<std::uint64_t>(text);
  if (field.kind == Kind::kUint32) return parse_as<std::uint32_t>(text);
  if (field.kind != Kind::kEnum) return std::nullopt;
  for (const auto& [name, value] : field.type->values) {
    if (name == text) return value;
  }
  return parse_as<std::int32_t>(text);
}

// The program base64 breaks long lines.
std::optional<Bytes> bytes_in(std::string& text) {
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  return decode_base64(text);
}

// Encodes one object while it is parsed, so that no tree is built.
class Encoder final : public nlohmann::json::json_sax_t {
 public:
  explicit Encoder(const Type& type) : type_(type) {}

  Result<Bytes> encode(BytesView object) {
    if (!nlohmann::json::sax_parse(object, this)) return Error{Errc::kInvalid, problem_};
    return std::move(open_.front().bytes);
  }

  bool null() override { return true; }
  bool boolean(bool value) override {
    return ignores() || add_number(field().kind == Kind::kBool ? std::optional<std::uint64_t>(value)
                                                               : std::nullopt);
  }
  bool number_integer(std::int64_t value) override {
    return ignores() || add_number(number_in(field(), std::to_string(value)));
  }
  bool number_unsigned(std::uint64_t value) override {
    return ignores() || add_number(number_in(field(), std::to_string(value)));
  }
  bool number_float(number_float_t /*value*/, const std::string& text) override {
    return ignores() || add_number(number_in(field(), text));
  }
  bool binary(binary_t& /*value*/) override { return false; }  // not in JSON
  bool string(std::string& text) override {
    if (ignores()) return true;
    if (field().kind == Kind::kString) return add_bytes(text);
    if (field().kind != Kind::kBytes) return add_number(number_in(field(), text));
    const std::optional<Bytes> bytes = bytes_in(text);
    return bytes ? add_bytes(*bytes) : refuse();
  }

  bool start_object(std::size_t /*size*/) override {
    if (open_.empty()) {
      open_.push_back({.type = &type_});
    } else if (ignores()) {
      ++ignored_depth_;
    } else if (field().kind == Kind::kMessage) {
      open_.push_back({.type = field().type});
    } else {
      return refuse();
    }
    return true;
  }
  bool key(std::string& name) override {
    if (ignored_depth_ > 0) return true;
    Object& object = open_.back();
    object.field = nullptr;
    for (const Field& one : object.type->fields) {
      if (one.name == name || one.camel_name == name) object.field = &one;
    }
    return true;
  }
  bool end_object() override {
    if (leaves_ignored() || open_.size() == 1) return true;
    const Bytes bytes = std::move(open_.back().bytes);
    open_.pop_back();
    return add_bytes(bytes);
  }
  bool start_array(std::size_t /*size*/) override {
    if (ignores()) {
      ++ignored_depth_;
      return true;
    }
    return (field().is_repeated && !std::exchange(open_.back().in_list, true)) || refuse();
  }
  bool end_array() override {
    if (!leaves_ignored()) open_.back().in_list = false;
    return true;
  }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    problem_ = "the request is no valid JSON at byte " + std::to_string(position);
    return false;
  }

 private:
  struct Object {
    const Type* type = nullptr;
    const Field* field = nullptr;  // whose value is being read; nullptr if it is unknown
    bool in_list = false;
    Bytes bytes = {};
  };

  const Field& field() const { return *open_.back().field; }
  bool ignores() const { return open_.back().field == nullptr; }
  bool leaves_ignored() {
    if (ignored_depth_ == 0) return false;
    --ignored_depth_;
    return true;
  }
  bool add_number(std::optional<std::uint64_t> number) {
    if (!number || field().is_repeated != open_.back().in_list) return refuse();
    append_number(open_.back().bytes, field().number, *number);
    return true;
  }
  bool add_bytes(BytesView bytes) {
    if (field().is_repeated != open_.back().in_list) return refuse();
    append_bytes(open_.back().bytes, field().number, bytes);
    return true;
  }
  bool refuse() {
    problem_ = "the field \"" + std::string(field().name) + "\" must be " +
               (field().is_repeated ? "a list, with each element " : "") + describe(field());
    return false;
  }

  const Type& type_;
  std::vector<Object> open_;
  int ignored_depth_ = 0;  // within the value of an unknown field
  std::string problem_;
};

// The text up to the end of its first object, or all of it if the object does not end.
Result<BytesView> first_object(BytesView text) {
  if (text.front() != '{') return Error{Errc::kInvalid, "the request must be a JSON object"};
  int depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') in_string = !in_string;
    if (in_string) {
      if (c == '\\') ++at;
    } else if ((c == '{' || c == '[') && ++depth > kDepthMax) {
      return Error{Errc::kInvalid, "the request has more than " + std::to_string(kDepthMax) +
                                       " levels of objects and lists"};
    } else if ((c == '}' || c == ']') && --depth == 0) {
      return text.substr(0, at + 1);
    }
  }
  return text;
}

BytesView without_leading_space(BytesView text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

}  // namespace

Result<std::vector<Bytes>> first_message_from_json(const Type& type, BytesView body) {
  body = without_leading_space(body);
  const Result<BytesView> object = first_object(body.empty() ? "{}" : body);
  return object ? messages_from_json(type, *object) : object.error();
}

Result<std::vector<Bytes>> messages_from_json(const Type& type, BytesView body) {
  std::vector<Bytes> messages;
  for (;;) {
    body = without_leading_space(body);
    if (body.empty()) return messages;
    if (messages.size() == kRequestsMax) {
      return Error{Errc::kInvalid, "the body has more than " + std::to_string(kRequestsMax) +
                                       " requests; send the others in another call"};
    }
    const Result<BytesView> object = first_object(body);
    if (!object) return object.error();
    Result<Bytes> message = Encoder(type).encode(*object);
    if (!message) return message.error();
    messages.push_back(std::move(*message));
    body.remove_prefix(object->size());
  }
}

}  // namespace plumbline::gateway
