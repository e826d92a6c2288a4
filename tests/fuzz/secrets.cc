// The input is a file .env, a zero byte, and the text of a program. Masking keeps a text without
// secrets as it is, and leaves no value that is a whole text.

#include "sim/linux/inputs/secrets.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "sim/linux/inputs/harmless.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace real = plumbline::real;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::size_t zero = std::min(input.find('\0'), size);
  const std::string_view text = input.substr(zero);
  const inputs::Secrets secrets(inputs::parse_env_file(input.substr(0, zero)));
  for (const std::string& shown : {secrets.mask(text), secrets.mask_quoted(text)}) {
    if (shown != text && shown.find("${") == std::string::npos) std::abort();
  }
  for (const std::string& one : secrets.variables()) {
    const std::string value = one.substr(one.find('=') + 1);
    const bool is_one_word = !value.empty() && value.find_first_of(" \t\r\n$") == std::string::npos;
    if (is_one_word && secrets.mask(value) == value) std::abort();
  }
  return 0;
}
