#pragma once

#include <cstddef>

#include "nodes/base/bytes.h"
#include "nodes/base/marks.h"

namespace plumbline::mvcc {

// A cursor must not be used after a write, so a request collects keys before it changes them. It
// does so in slices, whose memory does not depend on the number of keys.
class SliceSize {
 public:
  void add(BytesView key) { bytes_ += kBytesBesideKey + key.size(); }
  bool is_full() const { return bytes_ >= bytes_max_; }

 private:
  static constexpr std::size_t kBytesBesideKey = 64;
  static constexpr std::size_t kBytesMax = 256 << 10;

  std::size_t bytes_max_ = marks::unusual("mvcc.short_slice") ? 2 * kBytesBesideKey : kBytesMax;
  std::size_t bytes_ = 0;
};

}  // namespace plumbline::mvcc
