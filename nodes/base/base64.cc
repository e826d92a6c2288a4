#include "nodes/base/base64.h"

#include <boost/beast/core/detail/base64.hpp>

// Beast's codec is header-only. Nettle's would make libplumkv depend on a further library.
namespace plumbline {

Bytes encode_base64(BytesView bytes) {
  Bytes text(boost::beast::detail::base64::encoded_size(bytes.size()), '\0');
  boost::beast::detail::base64::encode(text.data(), bytes.data(), bytes.size());
  return text;
}

std::optional<Bytes> decode_base64(BytesView text) {
  Bytes padded(text);
  for (char& c : padded) c = c == '-' ? '+' : c == '_' ? '/' : c;
  if (!padded.ends_with('=')) padded.resize((padded.size() + 3) / 4 * 4, '=');
  Bytes bytes(padded.size(), '\0');
  bytes.resize(
      boost::beast::detail::base64::decode(bytes.data(), padded.data(), padded.size()).first);
  // Beast stops silently at a wrong character, and ignores the padding and the unused bits.
  const std::size_t groups = bytes.size() / 3;
  if (BytesView(padded).substr(4 * groups) != encode_base64(BytesView(bytes).substr(3 * groups)))
    return std::nullopt;
  return bytes;
}

}  // namespace plumbline
