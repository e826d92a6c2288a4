// Any file gives functions that lie within it, and sites that lie within their functions.

#include "sim/linux/debug/symbols/sites.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "sim/linux/debug/symbols/own_functions.h"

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
  std::uint64_t lowest = 0;
  for (const auto& function : plumbline::symbols::own_functions(file)) {
    if (function.offset < lowest || function.offset >= size) std::abort();
    lowest = function.offset + 1;
  }
  return 0;
}
