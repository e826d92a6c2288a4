// No log of etcd crashes a start, and none with further bytes counts as freshly restored.

#include "nodes/etcd/snapshot/restored.h"

#include <cstddef>
#include <cstdint>

#include "nodes/base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  if (etcd::read_restored_log(bytes).empty()) return 0;
  PLUMB_ASSERT(etcd::read_restored_log(Bytes(bytes) + "more").empty());
  return 0;
}
