#include "nodes/base/utf8.h"

#include <boost/locale/utf.hpp>
#include <cstdint>
#include <iterator>

#include "nodes/base/little_endian.h"

namespace plumbline {

std::size_t character_bytes(BytesView bytes) {
  namespace utf = boost::locale::utf;
  auto next = bytes.begin();
  const utf::code_point code = utf::utf_traits<char>::decode(next, bytes.end());
  return utf::is_valid_codepoint(code) ? next - bytes.begin() : 0;
}

Bytes encode_utf8(std::uint32_t code) {
  Bytes bytes;
  boost::locale::utf::utf_traits<char>::encode(code, std::back_inserter(bytes));
  return bytes;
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
