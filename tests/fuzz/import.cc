// A file for `plumbctl import` is refused with a message, or gives each key once.

#include <cstddef>
#include <cstdint>
#include <set>

#include "real/plumbctl/import_file.h"
#include "real/plumbctl/outcome.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::ctl;
  try {
    std::set<plumbline::Bytes> keys;
    for (const ImportLine& line : parse_import_file({reinterpret_cast<const char*>(data), size}))
      PLUMB_ASSERT(line.number != 0 && keys.insert(line.key).second);
  } catch (const Failure& failure) {
    PLUMB_ASSERT(!failure.message.empty());
  }
  return 0;
}
