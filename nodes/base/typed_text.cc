#include "nodes/base/typed_text.h"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>
#include <optional>

namespace plumbline {
namespace {

std::optional<std::string> utf16_as_utf8(BytesView bytes, bool is_little_endian) {
  namespace conv = boost::locale::conv;
  const std::size_t high = is_little_endian ? 1 : 0;
  std::u16string units(bytes.size() / 2, u'\0');
  for (std::size_t i = 0; i < units.size() * 2; ++i)
    units[i / 2] |= static_cast<unsigned char>(bytes[i]) << (i % 2 == high ? 8 : 0);
  // UTF-32 would pass for UTF-16 with zeros.
  if (bytes.size() % 2 != 0 || units.find(u'\0') != units.npos) return std::nullopt;
  try {
    return conv::utf_to_utf<char>(units, conv::stop);
  } catch (const conv::conversion_error&) {
    return std::nullopt;
  }
}

}  // namespace

BytesView trimmed(BytesView text) {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const BytesView blank : {" ", "\t", "\r", "\n", "\xc2\xa0"}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

// Without a mark, the zero in the first character, which is never beyond ASCII, shows UTF-16.
Result<std::string> decode_typed_text(BytesView bytes) {
  constexpr BytesView kByteOrderMark = "\xef\xbb\xbf";
  const std::size_t zero = bytes.substr(0, 2).find('\0');
  const bool is_little_endian = bytes.starts_with("\xff\xfe") || zero == 1;
  std::optional<std::string> decoded;
  if (is_little_endian || bytes.starts_with("\xfe\xff") || zero == 0) {
    decoded = utf16_as_utf8(bytes, is_little_endian);
    if (!decoded) return Error{Errc::kInvalid, "is neither UTF-8 nor UTF-16; save it as UTF-8"};
    bytes = *decoded;
  }
  std::string text;
  while (!bytes.empty()) {
    // Files that were joined with cat have a mark in later lines too.
    if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
    const BytesView line = bytes.substr(0, bytes.find_first_of("\r\n"));
    text.append(line).append(line.size() < bytes.size() ? "\n" : "");
    bytes.remove_prefix(line.size());
    bytes.remove_prefix(bytes.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, bytes.size()));
  }
  return text;
}

Result<std::vector<std::string>> split_typed_lines(BytesView text) {
  const Result<std::string> decoded = decode_typed_text(text);
  if (!decoded) return decoded.error();
  std::vector<std::string> lines;
  for (BytesView rest = *decoded; !rest.empty();) {
    const std::size_t size = lines.emplace_back(rest.substr(0, rest.find('\n'))).size();
    rest.remove_prefix(std::min(size + 1, rest.size()));
  }
  return lines;
}

std::string setting_in(BytesView line) {
  line = trimmed(line.substr(0, line.find('#')));
  const std::size_t sign = line.find('=');
  if (sign == BytesView::npos) return std::string(line);
  return std::string(trimmed(line.substr(0, sign)))
      .append("=")
      .append(trimmed(line.substr(sign + 1)));
}

}  // namespace plumbline
