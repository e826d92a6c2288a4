#include "real/ctl/text.h"

#include "nodes/base/utf8.h"

namespace plumbline::ctl {
namespace {

// C0 but for tab and line end, DEL, and C1, whose first byte in UTF-8 is 0xc2.
bool is_control(BytesView character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 2) {
    return first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
  }
  return first == 0x7f || (first < 0x20 && first != '\n' && first != '\t');
}

}  // namespace

std::optional<Bytes> from_hex(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  return plumbline::from_hex(digits);
}

std::string printable(BytesView bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t length = character_bytes(bytes);
    const BytesView character = bytes.substr(0, length == 0 ? 1 : length);
    if (length == 0 || is_control(character)) {
      for (const char c : character) text += "\\x" + to_hex({&c, 1});
    } else {
      text += character;
    }
    bytes.remove_prefix(character.size());
  }
  return text;
}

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
