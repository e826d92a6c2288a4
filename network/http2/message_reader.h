#pragma once

#include <cstdint>
#include <optional>

#include "network/http2/status.h"

namespace plumbline::http2 {

// A message on a stream: 0 or, when it is compressed, 1; its length in four bytes, big-endian; its
// bytes.
inline constexpr std::size_t kPrefixBytes = 5;
Bytes message_prefix(std::size_t length);

// Cuts the bytes of a stream into messages.
class MessageReader {
 public:
  explicit MessageReader(std::size_t length_max) : length_max_(length_max) {}

  // Takes bytes from the front of `bytes`, up to the end of a message. Returns that message, or
  // nothing when more bytes are needed or there is a problem.
  std::optional<Bytes> next(BytesView& bytes);
  // Not OK after a message that is too long or wrongly marked. The stream is then useless.
  const GrpcStatus& problem() const { return problem_; }

  // Of the message whose bytes are arriving; 0 between messages and before its length is known.
  std::size_t length() const { return length_.value_or(0); }
  // Bytes until the end of the message, or of its prefix; 0 between messages.
  std::size_t missing() const {
    return between_messages() ? 0 : length_.value_or(kPrefixBytes) - message_.size();
  }
  bool between_messages() const { return !length_ && message_.empty(); }
  void allow_compression() { allows_compression_ = true; }
  // Of the message that is arriving, or that next() has just returned.
  bool is_compressed() const { return is_compressed_; }
  // Makes space for the whole message at once.
  void reserve() { message_.reserve(length()); }

 private:
  void read_prefix();

  std::size_t length_max_;
  std::optional<std::size_t> length_;
  Bytes message_;  // its prefix, until the length is known
  GrpcStatus problem_;
  bool allows_compression_ = false;
  bool is_compressed_ = false;
};

}  // namespace plumbline::http2
