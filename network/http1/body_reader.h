#pragma once

#include <cstdint>
#include <optional>

#include "network/http1/message.h"

namespace plumbline::http1 {

// Takes the body of one request out of the bytes after its head: a value without I/O.
class BodyReader {
 public:
  // `length` is missing when the body arrives in chunks.
  BodyReader(const SizeLimits& limits, std::optional<std::uint64_t> length);

  // Removes from the front of `bytes` what it has understood. The rest must be passed again,
  // followed by further bytes.
  void read(BytesView& bytes);
  bool complete() const { return part_ == Part::kEnd; }
  // Not 0: the HTTP status for a client whose body is malformed or too long.
  int error() const { return error_; }
  Bytes take() { return std::move(body_); }
  std::size_t size() const { return body_.size(); }
  // Of the complete body.
  std::size_t size_max() const { return chunked_ ? limits_.body_bytes : body_.size() + missing_; }
  // Makes space for a body of known length at once.
  void reserve() {
    if (!chunked_) body_.reserve(size_max());
  }

 private:
  enum class Part : std::uint8_t {
    kSize,      // the line before a chunk
    kData,      // of a chunk, or of the whole body
    kDataEnd,   // the end of the line after a chunk
    kTrailers,  // headers after the last chunk
    kEnd,
  };

  // Each returns false when it needs more bytes, or after an error.
  bool read_part(BytesView& bytes);
  bool read_size(BytesView& bytes);
  bool read_data(BytesView& bytes);
  bool read_data_end(BytesView& bytes);
  bool read_trailer(BytesView& bytes);
  // Without its end. Nothing when the line is incomplete, or after an error.
  std::optional<BytesView> read_line(BytesView& bytes, std::size_t most);
  bool expect_data(std::uint64_t size);
  bool fail(int status);

  const SizeLimits limits_;
  const bool chunked_;
  Part part_ = Part::kSize;
  std::uint64_t missing_ = 0;       // bytes of this chunk, or of the whole body
  std::size_t trailers_bytes_ = 0;  // so far
  Bytes body_;
  int error_ = 0;
};

}  // namespace plumbline::http1
