#include "scenarios/stores/controller/typed_number.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include "nodes/base/base64.h"
#include "nodes/base/hash.h"

namespace plumbline::scenarios {
namespace {

constexpr std::int64_t kUnwritten = -1;
constexpr std::size_t kPaddingBytes = 1'100;  // enough to be stored compressed
constexpr std::size_t kFrameHeaderBytes = 9;
constexpr std::int64_t kPaddingUnit = 10'000'000'000;  // above each unique number
constexpr std::int64_t kPaddingMax = 1'000'000;

// A file that a user has compressed: a frame of zstd with one raw block (RFC 8878).
// REQUIRES: the text has less than 32 bytes.
std::string compressed_file(const std::string& text) {
  return std::string("\x28\xb5\x2f\xfd\x20") + static_cast<char>(text.size()) +
         static_cast<char>(text.size() << 3 | 1) + std::string(2, '\0') + text;
}

}  // namespace

std::int64_t with_padding(std::int64_t unique, Padding padding) {
  const std::uint64_t size = padding.size_for(mix(static_cast<std::uint64_t>(unique)) >> 1);
  return unique + static_cast<std::int64_t>(size) * kPaddingUnit;
}

cache::Value encode_number(std::int64_t number) {
  const std::string text = std::to_string(number);
  if (const std::int64_t padding = std::min(number / kPaddingUnit, kPaddingMax); padding > 0) {
    return {text + std::string(static_cast<std::size_t>(padding), '.'), "string"};
  }
  switch (number % 5) {
    case 0: return {text, "int"};
    case 1: return {text + ".00390625", "double"};
    case 2: return {encode_base64(compressed_file(text)), "bytes"};
    case 3: return {text + std::string(kPaddingBytes, '.'), "string"};
    default: return {text + "\n\"ü\"", "string"};
  }
}

checker::Value decode_number(const std::optional<cache::Value>& value) {
  if (!value) return {};
  std::string text = value->text;
  if (value->type == "bytes") text = decode_base64(text).value_or("").erase(0, kFrameHeaderBytes);
  const std::int64_t number = std::strtoll(text.c_str(), nullptr, 10);
  return encode_number(number) == *value ? number : kUnwritten;
}

}  // namespace plumbline::scenarios
