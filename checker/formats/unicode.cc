#include "checker/formats/unicode.h"

namespace plumbline::checker {

void append_utf8(std::string& out, std::uint32_t code) {
  const auto tail = [&](int shift) { return static_cast<char>(0x80 | ((code >> shift) & 0x3f)); };
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xc0 | (code >> 6));
    out += tail(0);
  } else if (code < 0x10000) {
    out += static_cast<char>(0xe0 | (code >> 12));
    out += tail(6);
    out += tail(0);
  } else {
    out += static_cast<char>(0xf0 | (code >> 18));
    out += tail(12);
    out += tail(6);
    out += tail(0);
  }
}

std::uint32_t take_hex4(ByteSource& source) {
  std::uint32_t code = 0;
  for (int i = 0; i < 4; ++i) {
    const int digit = hex_digit_value(source.peek());
    if (digit < 0) {
      source.fail_unexpected(source.peek(), "where four hexadecimal digits are expected after \\u");
      return 0;
    }
    source.take();
    code = code << 4 | static_cast<std::uint32_t>(digit);
  }
  return code;
}

void take_escaped_unicode(ByteSource& source, std::string& out) {
  std::uint32_t code = take_hex4(source);
  if (is_first_half(code)) {
    const bool escaped = source.take() == '\\' && source.take() == 'u';
    const std::uint32_t second = escaped ? take_hex4(source) : 0;
    if (!is_second_half(second)) return source.fail("an incomplete surrogate pair after \\u");
    code = 0x10000 + ((code - 0xd800) << 10) + (second - 0xdc00);
  } else if (is_second_half(code)) {
    return source.fail("an incomplete surrogate pair after \\u");
  }
  append_utf8(out, code);
}

void take_escape(ByteSource& source, std::string& out) {
  const int c = source.take();
  switch (c) {
    case '"':
    case '\\':
    case '/': out += static_cast<char>(c); return;
    case 'n': out += '\n'; return;
    case 't': out += '\t'; return;
    case 'r': out += '\r'; return;
    case 'b': out += '\b'; return;
    case 'f': out += '\f'; return;
    case 'u': return take_escaped_unicode(source, out);
    default: source.fail_unexpected(c, "after a backslash");
  }
}

}  // namespace plumbline::checker
