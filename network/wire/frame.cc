#include "network/wire/frame.h"

#include "nodes/base/little_endian.h"

namespace plumbline::wire {

Bytes frame(BytesView payload) {
  PLUMB_ASSERT(payload.size() <= kFrameBytesMax);
  Bytes bytes;
  append_number(bytes, static_cast<std::uint32_t>(payload.size()));
  bytes.append(payload);
  return bytes;
}

std::size_t FrameReader::length() const {
  return buffered() < kFrameHeaderBytes ? 0 : load<std::uint32_t>(buffer_.data() + consumed_);
}

Result<std::optional<Bytes>> FrameReader::next() {
  const BytesView rest = BytesView(buffer_).substr(consumed_);
  if (rest.size() < kFrameHeaderBytes) return std::optional<Bytes>();
  const auto length = load<std::uint32_t>(rest.data());
  if (length > kFrameBytesMax) {
    return Error{Errc::kInvalid, "frame of " + std::to_string(length) + " bytes"};
  }
  if (rest.size() < kFrameHeaderBytes + length) return std::optional<Bytes>();
  std::optional<Bytes> payload(rest.substr(kFrameHeaderBytes, length));
  consumed_ += kFrameHeaderBytes + length;
  if (consumed_ >= buffer_.size()) {
    buffer_.clear();
    consumed_ = 0;
  }
  return payload;
}

}  // namespace plumbline::wire
