// Any file gives functions that lie within it, and sites that lie within their functions.

#include "sim/linux/debug/symbols/sites.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string file(reinterpret_cast<const char*>(data), size);  // libelf may write to it
  const plumbline::symbols::Sites sites(file);
  for (const auto& function : sites.functions()) {
    if (function.offset + function.size > size) std::abort();
    for (const auto& site : sites.find(file, function)) {
      if (site.offset < function.offset || site.offset + 2 > function.offset + function.size)
        std::abort();
    }
  }
  return 0;
}
