#include "scenarios/client/stored_numbers.h"

#include <charconv>
#include <string>

#include "nodes/base/hash.h"

namespace plumbline::scenarios {
namespace {

constexpr char kPadding = '.';
constexpr std::int64_t kNobodysValue = INT64_MIN;

}  // namespace

Bytes StoredNumbers::encode(std::int64_t number) const {
  const std::uint64_t padding = padding_.size_for(mix(static_cast<std::uint64_t>(number)));
  return std::to_string(number) + std::string(padding, kPadding);
}

std::optional<std::int64_t> StoredNumbers::decode(const std::optional<Bytes>& bytes) const {
  if (!bytes) return std::nullopt;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(bytes->data(), bytes->data() + bytes->size(), number);
  return error == std::errc() && *bytes == encode(number) ? number : kNobodysValue;
}

}  // namespace plumbline::scenarios
