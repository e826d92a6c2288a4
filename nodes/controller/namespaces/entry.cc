#include "nodes/controller/namespaces/entry.h"

#include <algorithm>
#include <array>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"

namespace plumbline::namespaces {
namespace {

constexpr std::array<std::string_view, 5> kNames = {"string", "int", "double", "bool", "bytes"};

bool skip_digits(std::string_view& text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  text.remove_prefix(digits);
  return digits != 0;
}

bool skip_one_of(std::string_view& text, std::string_view choices) {
  if (text.empty() || choices.find(text.front()) == choices.npos) return false;
  text.remove_prefix(1);
  return true;
}

// A decimal number as C and JSON write it, or what C writes for the others.
bool is_floating_point(std::string_view text) {
  skip_one_of(text, "+-");
  if (text == "inf" || text == "nan") return true;
  const bool has_whole = skip_digits(text);
  const bool has_fraction = skip_one_of(text, ".") && skip_digits(text);
  if (!has_whole && !has_fraction) return false;
  if (!skip_one_of(text, "eE")) return text.empty();
  skip_one_of(text, "+-");
  return skip_digits(text) && text.empty();
}

}  // namespace

const char* name_of(Type type) { return kNames[static_cast<std::size_t>(type)].data(); }

std::optional<Type> type_of(std::string_view name) {
  const auto found = std::find(kNames.begin(), kNames.end(), name);
  if (found == kNames.end()) return std::nullopt;
  return static_cast<Type>(found - kNames.begin());
}

std::string text_of(const Value& value) {
  return value.type == Type::kBytes ? encode_base64(value.data) : value.data;
}

std::optional<std::string> problem_of(const Value& value) {
  switch (value.type) {
    case Type::kString:
      if (is_utf8(value.data)) return std::nullopt;
      return "a string is UTF-8; use the type bytes";
    case Type::kBytes: return std::nullopt;
    case Type::kInt:
      if (parse_number<std::int64_t>(value.data)) return std::nullopt;
      return "an int is a whole number from -9223372036854775808 to 9223372036854775807";
    case Type::kDouble:
      if (is_floating_point(value.data)) return std::nullopt;
      return "a double is a decimal number such as -12.5 or 1e-7";
    case Type::kBool:
      if (value.data == "true" || value.data == "false") return std::nullopt;
      return "a bool is true or false";
  }
  return "unknown type";
}

}  // namespace plumbline::namespaces
