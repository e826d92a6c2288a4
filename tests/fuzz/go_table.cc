// Any table of a program in Go gives no frame, or one of a bounded size.

#include "sim/linux/debug/symbols/go_table.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (const std::uint64_t address : {0x1000, 0x1005, 0x2000}) {
    const auto frame = plumbline::symbols::find_in_go_table(
        {reinterpret_cast<const char*>(data), size}, 0x1000, address);
    if (frame && frame->text().size() > 2'100) std::abort();
  }
  return 0;
}
