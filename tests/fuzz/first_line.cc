// The first line of any script is refused in one line, or names a shell among its words.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "scenarios/subjects/script/interpreter.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto shell =
      plumbline::harness::interpreter_of({reinterpret_cast<const char*>(data), size});
  if (!shell) {
    if (shell.error().detail.find('\n') != std::string::npos) std::abort();
    return 0;
  }
  const auto names_it = [&](const std::string& word) { return word.ends_with(shell->name); };
  if (!shell->words.empty() && std::ranges::none_of(shell->words, names_it)) std::abort();
  return 0;
}
