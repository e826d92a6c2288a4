#include "network/http2/message_reader.h"

#include <algorithm>

#include "nodes/base/assert.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {

Bytes message_prefix(std::size_t length) {
  PLUMB_ASSERT(length <= UINT32_MAX);
  Bytes prefix(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) prefix += static_cast<char>(length >> shift & 0xff);
  return prefix;
}

std::optional<Bytes> MessageReader::next(BytesView& bytes) {
  while (problem_.ok()) {
    const std::size_t missing = length_.value_or(kPrefixBytes) - message_.size();
    const std::size_t taken = std::min(missing, bytes.size());
    message_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    if (taken < missing) return std::nullopt;
    if (length_) {
      length_.reset();
      return std::exchange(message_, {});
    }
    read_prefix();
  }
  return std::nullopt;
}

void MessageReader::read_prefix() {
  std::size_t length = 0;
  for (const char c : message_.substr(1)) length = length << 8 | static_cast<unsigned char>(c);
  is_compressed_ = allows_compression_ && message_[0] == 1;
  if (message_[0] != 0 && !is_compressed_) {
    problem_ = {GrpcCode::kInternal,
                "a message is marked as compressed, but grpc-encoding names no compression"};
  } else if (length > length_max_) {
    problem_ = {GrpcCode::kResourceExhausted,
                because(why::kLargeMessage, "received a message of ") + std::to_string(length) +
                    " bytes; the limit is " + std::to_string(length_max_)};
  }
  length_ = length;
  message_.clear();
}

}  // namespace plumbline::http2
