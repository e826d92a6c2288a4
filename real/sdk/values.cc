#include "real/sdk/values.h"

#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/controller/cache_client/namespace_json.h"

namespace plumbline::sdk {
namespace {

constexpr const char* kInt = "int";
constexpr const char* kDouble = "double";
constexpr const char* kBool = "bool";
constexpr const char* kBytes = "bytes";

template <class Decoded>
bool assign(std::optional<Decoded> decoded, Decoded& target) {
  if (!decoded) return false;
  target = *std::move(decoded);
  return true;
}

template <class Number>
bool decode_number(const cache::Value& value, Number& number) {
  std::string_view text = value.text;
  if (value.type == kDouble && text.starts_with('+')) text.remove_prefix(1);
  return value.type != kBytes && assign(parse_number<Number>(text), number);
}

template <class Decoded>
bool can_decode(const cache::Value& value) {
  Decoded decoded{};
  return decode(value, decoded);
}

bool fits_its_type(const cache::Value& value) {
  if (value.type == kInt) return can_decode<std::int64_t>(value);
  if (value.type == kDouble) return can_decode<double>(value);
  if (value.type == kBool) return can_decode<bool>(value);
  return value.type != kBytes ||
         encode_base64(decode_base64(value.text).value_or("")) == value.text;
}

}  // namespace

cache::Value encode_string(const std::string& text) { return {text, "string"}; }
cache::Value encode_int(std::int64_t number) { return {std::to_string(number), kInt}; }
cache::Value encode_bool(bool flag) { return {flag ? "true" : "false", kBool}; }

cache::Value encode_double(double number) {
  constexpr std::size_t kTextMax = 32;
  std::array<char, kTextMax> text;
  const auto written = std::to_chars(text.data(), text.data() + text.size(), number);
  return {{text.data(), written.ptr}, kDouble};
}

cache::Value encode_bytes(const void* data, std::size_t size) {
  return {encode_base64({static_cast<const char*>(data), size}), kBytes};
}

cache::Value encode_like(const cache::Value& model, const std::string& text) {
  const cache::Value value{text, model.type};
  return fits_its_type(value) ? value : encode_string(text);
}

bool decode(const cache::Value& value, std::string& text) {
  text = value.text;
  return true;
}

bool decode(const cache::Value& value, std::int64_t& number) {
  return decode_number(value, number);
}

bool decode(const cache::Value& value, double& number) { return decode_number(value, number); }

bool decode(const cache::Value& value, bool& flag) {
  flag = value.text == "true";
  return value.type != kBytes && (flag || value.text == "false");
}

bool decode(const cache::Value& value, std::vector<std::uint8_t>& bytes) {
  const std::optional<Bytes> raw = value.type == kBytes ? decode_base64(value.text) : value.text;
  if (raw) bytes.assign(raw->begin(), raw->end());
  return raw.has_value();
}

bool decode(const cache::Value& value, plum::kv::Json& json) {
  return value.type != kBytes && client::is_json(value.text) && decode(value, json.text);
}

bool decode(const cache::Value& value, std::vector<std::string>& array) {
  return assign(client::array_from_json(value.text), array);
}

}  // namespace plumbline::sdk
