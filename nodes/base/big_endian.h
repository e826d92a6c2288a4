#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/base/little_endian.h"

// Numbers as big-endian bytes, which are ordered like the numbers.
namespace plumbline {

inline Bytes big_endian(std::uint64_t number) {
  Bytes bytes;
  append_number(bytes, __builtin_bswap64(number));
  return bytes;
}

// REQUIRES: the bytes are there.
inline std::uint64_t big_endian_at(BytesView bytes, std::size_t at) {
  return __builtin_bswap64(number_at<std::uint64_t>(bytes, at));
}

}  // namespace plumbline
