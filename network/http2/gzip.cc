#include "network/http2/gzip.h"

#include <zlib.h>

#include <cstdint>

#include "nodes/base/little_endian.h"

namespace plumbline::http2 {

std::size_t size_in_gzip(BytesView compressed) {
  constexpr std::size_t kHeaderAndTrailer = 18;
  if (compressed.size() < kHeaderAndTrailer || !compressed.starts_with("\x1f\x8b")) return 0;
  return number_at<std::uint32_t>(compressed, compressed.size() - sizeof(std::uint32_t));
}

std::optional<Bytes> gunzip(BytesView compressed) {
  constexpr int kOnlyGzip = 16;
  Bytes plain(size_in_gzip(compressed), '\0');
  z_stream stream{};
  if (inflateInit2(&stream, kOnlyGzip + MAX_WBITS) != Z_OK) return std::nullopt;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream.avail_in = static_cast<uInt>(compressed.size());
  stream.next_out = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_out = static_cast<uInt>(plain.size());
  const bool is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0;
  inflateEnd(&stream);
  if (!is_whole) return std::nullopt;
  return plain;
}

}  // namespace plumbline::http2
