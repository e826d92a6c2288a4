// Any code gives no instruction, or one of at most 15 bytes that does not depend on later bytes.

#include "sim/linux/debug/symbols/instructions.h"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline::symbols;
  const std::string_view code(reinterpret_cast<const char*>(data), size);
  if (const auto first = decode_instruction(code)) {
    const auto alone = decode_instruction(code.substr(0, first->size));
    if (first->size > 15 || !alone || alone->size != first->size) std::abort();
    if (!is_instruction_after(code, 0, first->size)) std::abort();
  }
  looks_like_instruction(code, size / 2, 0);
  return 0;
}
