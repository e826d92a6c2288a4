// No content of the file IDENTITY crashes a start, and what is accepted can be written again.

#include "nodes/service/directory/identity.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "nodes/base/assert.h"
#include "nodes/base/crc32c.h"
#include "nodes/base/hex.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  const std::string line(reinterpret_cast<const char*>(data), size);
  for (const std::string& text : {line, line + hex16(crc32c(line)).substr(8) + "\n"}) {
    const auto identity = directory::decode_identity(text, "IDENTITY");
    if (!identity) continue;
    const auto again = directory::decode_identity(encode(*identity), "IDENTITY");
    PLUMB_ASSERT(again.ok() && encode(*again) == encode(*identity));
  }
  return 0;
}
