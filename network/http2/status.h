#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/time.h"

namespace plumbline::http2 {

// The status codes of gRPC, with their numbers on the wire.
enum class GrpcCode : std::uint8_t {
  kOk = 0,
  kCancelled = 1,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kAlreadyExists = 6,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kAborted = 10,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kDataLoss = 15,
  kUnauthenticated = 16,
};

// How a call ended. `message` is any text in UTF-8.
struct GrpcStatus {
  GrpcCode code = GrpcCode::kOk;
  std::string message;

  bool ok() const { return code == GrpcCode::kOk; }
  friend bool operator==(const GrpcStatus&, const GrpcStatus&) = default;
};

// For a request that is missing, or cannot be parsed.
GrpcStatus malformed_request();

// What stands beside the messages of a call, in the order of its arrival. Names are lower case.
// Values are printable ASCII; those whose names end in "-bin" are bytes in Base64.
using Metadata = std::vector<std::pair<std::string, std::string>>;

// As it stands in the trailers of a response: `grpc-status` and `grpc-message`.
Metadata to_metadata(const GrpcStatus& status);

// The first value under `name`; nullptr when there is none.
const std::string* find(const Metadata& metadata, std::string_view name);

// `grpc-message`: UTF-8 in printable ASCII. decode_percent_leniently() reads it.
std::string percent_encode(std::string_view text);

// `grpc-timeout`: up to eight digits and a unit. Times are rounded up to what can be written.
std::string encode_timeout(Duration timeout);
std::optional<Duration> decode_timeout(std::string_view text);

// `grpc-status`. Numbers that gRPC does not define are kUnknown, as in its own libraries.
GrpcCode decode_code(std::string_view text);

}  // namespace plumbline::http2
