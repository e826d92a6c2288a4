// A compressed message is refused, or has the size that its server has checked.

#include "network/http2/gzip.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  if (http2::size_in_gzip(bytes) > 1 << 20) return 0;
  const auto plain = http2::gunzip(bytes);
  PLUMB_ASSERT(!plain || plain->size() == http2::size_in_gzip(bytes));
  return 0;
}
