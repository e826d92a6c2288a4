#include "real/plumbctl/text.h"

#include "nodes/base/for_terminal.h"
#include "nodes/base/utf8.h"

namespace plumbline::ctl {

std::optional<Bytes> from_hex(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  return plumbline::from_hex(digits);
}

std::string printable(BytesView bytes) { return for_terminal(bytes); }

Result<Bytes> decode(const std::string& text, bool hex, const char* what) {
  if (!hex) return text;
  const auto bytes = from_hex(text);
  if (bytes) return *bytes;
  return Error{Errc::kInvalid, std::string(what) +
                                   " is not hexadecimal: write two digits for each"
                                   " byte, or leave out --hex"};
}

std::string as_column(BytesView bytes) {
  Bytes escaped;
  for (const char c : bytes) {
    escaped += c == '\\' || c == '\t' || c == '\n' ? "\\x" + to_hex({&c, 1}) : Bytes(1, c);
  }
  return printable(escaped);
}

std::string size_text(std::uint64_t bytes) {
  const int shift = bytes >> 30 == 0 ? 20 : 30;
  const std::uint64_t tenths = (bytes * 10 + (1U << (shift - 1))) >> shift;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
         (shift == 20 ? " MiB" : " GiB");
}

void add_bytes(nlohmann::ordered_json& object, const std::string& name, BytesView bytes, bool hex) {
  if (hex || !is_utf8(bytes)) {
    object[name + "_hex"] = to_hex(bytes);
  } else {
    object[name] = bytes;
  }
}

}  // namespace plumbline::ctl
