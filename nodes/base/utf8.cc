#include "nodes/base/utf8.h"

#include <cstdint>

#include "nodes/base/little_endian.h"

namespace plumbline {

std::size_t character_bytes(BytesView text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U;
  };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  unsigned character = first & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
    character = character << 6 | (byte(i) & 0x3f);
  }
  constexpr unsigned kSmallest[] = {0, 0, 0x80, 0x800, 0x10000};
  const bool is_surrogate = character >= 0xd800 && character < 0xe000;
  const bool is_valid = first >= 0xc2 && first < 0xf8 && character >= kSmallest[size] &&
                        character <= 0x10ffff && !is_surrogate;
  return is_valid ? size : 0;
}

bool is_utf8(BytesView bytes) {
  while (!bytes.empty()) {
    constexpr std::uint64_t kHighBits = 0x8080808080808080;
    const bool is_ascii = bytes.size() >= 8 && (load<std::uint64_t>(bytes.data()) & kHighBits) == 0;
    const std::size_t size = is_ascii ? 8 : character_bytes(bytes);
    if (size == 0) return false;
    bytes.remove_prefix(size);
  }
  return true;
}

}  // namespace plumbline
