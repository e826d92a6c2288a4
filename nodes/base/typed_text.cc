#include "nodes/base/typed_text.h"

#include <algorithm>

namespace plumbline {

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

Result<std::vector<std::string>> split_typed_lines(BytesView text) {
  constexpr BytesView kByteOrderMark = "\xef\xbb\xbf";
  const bool has_wide_letter = text.substr(0, 2).find('\0') != BytesView::npos;
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") || has_wide_letter)
    return Error{Errc::kInvalid, "is UTF-16; save it as UTF-8"};
  std::vector<std::string> lines;
  while (!text.empty()) {
    // Files that were joined with cat have a mark in later lines too.
    if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    text.remove_prefix(lines.emplace_back(text.substr(0, text.find_first_of("\r\n"))).size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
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
