#include "checker/formats/unicode.h"

#include <boost/locale/utf.hpp>
#include <cctype>
#include <charconv>
#include <cstdint>
#include <iterator>

#include "checker/history/utf8.h"

namespace plumbline::checker {
namespace {

// The number that four hexadecimal digits stand for; a fault in `source` if they do not come.
std::uint16_t take_hex4(ByteSource& source) {
  char digits[4];
  for (char& digit : digits) {
    if (std::isxdigit(source.peek()) == 0) {
      source.fail_unexpected(source.peek(), "where four hexadecimal digits are expected after \\u");
      return 0;
    }
    digit = static_cast<char>(source.take());
  }
  std::uint16_t unit = 0;
  std::from_chars(std::begin(digits), std::end(digits), unit, 16);
  return unit;
}

}  // namespace

void take_escaped_unicode(ByteSource& source, std::string& out) {
  namespace utf = boost::locale::utf;
  using Utf16 = utf::utf_traits<char16_t>;
  char16_t units[2] = {take_hex4(source), 0};
  if (Utf16::trail_length(units[0]) == 1 && source.take() == '\\' && source.take() == 'u')
    units[1] = take_hex4(source);
  char16_t* next = units;
  const utf::code_point code = Utf16::decode(next, std::end(units));
  if (!utf::is_valid_codepoint(code)) return source.fail("an incomplete surrogate pair after \\u");
  utf::utf_traits<char>::encode(code, std::back_inserter(out));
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

std::string take_string(ByteSource& source, int least) {
  source.take();
  std::string text;
  for (int c = source.take(); c != '"'; c = source.take()) {
    if (c == '\\') {
      take_escape(source, text);
    } else if (c < least) {
      source.fail_unexpected(c, "within a string");
    } else {
      text += static_cast<char>(c);
    }
    if (source.failed()) return {};
  }
  if (!is_utf8(text)) source.fail("a string is not UTF-8");
  return text;
}

}  // namespace plumbline::checker
