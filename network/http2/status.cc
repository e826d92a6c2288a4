#include "network/http2/status.h"

#include <algorithm>
#include <array>

#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

constexpr std::size_t kTimeoutDigitsMax = 8;
constexpr std::int64_t kTimeoutMax = 99'999'999;

struct Unit {
  char letter;
  std::int64_t ns;
};
constexpr std::array<Unit, 6> kUnits = {{{'n', 1},
                                         {'u', 1'000},
                                         {'m', 1'000'000},
                                         {'S', 1'000'000'000},
                                         {'M', 60'000'000'000},
                                         {'H', 3'600'000'000'000}}};

// The number that is the whole text. Nothing for signs, other characters and too many digits.
std::optional<std::int64_t> parse_digits(std::string_view text) {
  return text.starts_with('-') ? std::nullopt : parse_number<std::int64_t>(text);
}

}  // namespace

GrpcStatus malformed_request() {
  return {GrpcCode::kInternal, because(why::kMalformed, "the request is no message of its method")};
}

Metadata to_metadata(const GrpcStatus& status) {
  Metadata metadata{{"grpc-status", std::to_string(static_cast<int>(status.code))}};
  if (!status.message.empty()) {
    metadata.emplace_back("grpc-message", percent_encode(status.message));
  }
  return metadata;
}

const std::string* find(const Metadata& metadata, std::string_view name) {
  for (const auto& [key, value] : metadata) {
    if (key == name) return &value;
  }
  return nullptr;
}

std::string percent_encode(std::string_view text) {
  return encode_percent_except(text, [](char c) { return c >= ' ' && c <= '~' && c != '%'; });
}

std::string encode_timeout(Duration timeout) {
  const std::int64_t ns = std::max<std::int64_t>(timeout.ns, 1);
  for (const Unit& unit : kUnits) {
    const std::int64_t count = ns / unit.ns + (ns % unit.ns != 0 ? 1 : 0);
    if (count <= kTimeoutMax) return std::to_string(count) + unit.letter;
  }
  return std::to_string(kTimeoutMax) + 'H';
}

std::optional<Duration> decode_timeout(std::string_view text) {
  if (text.size() < 2 || text.size() > kTimeoutDigitsMax + 1) return std::nullopt;
  const std::optional<std::int64_t> count = parse_digits(text.substr(0, text.size() - 1));
  const auto* const unit = std::find_if(kUnits.begin(), kUnits.end(),
                                        [&](const Unit& one) { return one.letter == text.back(); });
  if (!count || unit == kUnits.end()) return std::nullopt;
  return Duration{*count > INT64_MAX / unit->ns ? INT64_MAX : *count * unit->ns};
}

GrpcCode decode_code(std::string_view text) {
  const std::optional<std::int64_t> number = parse_digits(text);
  constexpr auto kLast = static_cast<std::int64_t>(GrpcCode::kUnauthenticated);
  return number && *number <= kLast ? static_cast<GrpcCode>(*number) : GrpcCode::kUnknown;
}

}  // namespace plumbline::http2
