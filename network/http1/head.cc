#include "network/http1/head.h"

#include <algorithm>
#include <limits>

#include "nodes/base/parse_number.h"

namespace plumbline::http1 {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t'; }

// Several headers of one name form one list. Empty elements are passed too.
void for_each_element(const Headers& headers, BytesView name, const auto& take) {
  for (const auto& [its_name, list] : headers) {
    if (its_name != name) continue;
    for (std::size_t begin = 0; begin <= list.size();) {
      const std::size_t end = std::min(list.find(',', begin), list.size());
      take(without_spaces(BytesView(list).substr(begin, end - begin)));
      begin = end + 1;
    }
  }
}

// A number that does not fit counts as the largest one, so that it exceeds every limit.
std::optional<std::uint64_t> parse_length(BytesView text) {
  if (text.empty() || text.find_first_not_of("0123456789") != BytesView::npos) return std::nullopt;
  return parse_number<std::uint64_t>(text).value_or(std::numeric_limits<std::uint64_t>::max());
}

std::optional<Malformed> check_codings(const Headers& headers) {
  int chunked = 0;
  int others = 0;
  bool ends_chunked = false;
  for_each_element(headers, "transfer-encoding", [&](BytesView coding) {
    if (coding.empty()) return;
    ends_chunked = lower_case(coding) == "chunked";
    ++(ends_chunked ? chunked : others);
  });
  if (!ends_chunked || chunked > 1)
    return Malformed{400, "transfer-encoding must have chunked once, at its end"};
  if (others == 0) return std::nullopt;
  return Malformed{501, "unknown transfer encoding; use chunked, or content-length"};
}

}  // namespace

std::size_t size_of_head(BytesView bytes) {
  for (std::size_t at = bytes.find('\n'); at != BytesView::npos; at = bytes.find('\n', at + 1)) {
    for (const BytesView end : {BytesView("\n\r\n"), BytesView("\n\n")}) {
      if (bytes.substr(at).starts_with(end)) return at + end.size();
    }
  }
  return 0;
}

BytesView take_line(BytesView& head) {
  BytesView line = head.substr(0, head.find('\n'));
  head.remove_prefix(std::min(line.size() + 1, head.size()));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::optional<Malformed> parse_headers(BytesView lines, Headers& headers) {
  for (BytesView line = take_line(lines); !line.empty(); line = take_line(lines)) {
    if (has_control(line)) return Malformed{400, "a header has a control character"};
    // An indented line continues the value before it.
    if (is_blank(line.front()) && !headers.empty()) {
      std::string& value = headers.back().second;
      const BytesView rest = without_spaces(line);
      value.append(value.empty() || rest.empty() ? "" : " ").append(rest);
      continue;
    }
    const BytesView name = line.substr(0, line.find(':'));
    if (name.size() == line.size() || !is_token(name))
      return Malformed{400, "a header is malformed; write NAME: VALUE, without spaces in NAME"};
    headers.emplace_back(lower_case(name), without_spaces(line.substr(name.size() + 1)));
  }
  return std::nullopt;
}

std::optional<Malformed> parse_framing(const Headers& headers, Framing& framing) {
  bool is_one_number = true;
  for_each_element(headers, "content-length", [&](BytesView text) {
    const std::optional<std::uint64_t> length = parse_length(text);
    if (!length || (framing.length && framing.length != length)) is_one_number = false;
    framing.length = length;
  });
  if (!is_one_number) return Malformed{400, "content-length must be one decimal number"};
  framing.is_chunked = has_header(headers, "transfer-encoding");
  if (!framing.is_chunked) return std::nullopt;
  if (framing.length) return Malformed{400, "use content-length or transfer-encoding, not both"};
  return check_codings(headers);
}

bool has_header(const Headers& headers, BytesView name) {
  return std::ranges::any_of(headers, [&](const auto& header) { return header.first == name; });
}

bool lists(const Headers& headers, BytesView name, BytesView element) {
  bool is_listed = false;
  for_each_element(headers, name, [&](BytesView one) {
    if (lower_case(without_spaces(one.substr(0, one.find(';')))) == element) is_listed = true;
  });
  return is_listed;
}

bool is_token(BytesView text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           BytesView("-!#$%&'*+.^_`|~").find(c) != BytesView::npos;
  });
}

bool has_control(BytesView text) {
  return std::ranges::any_of(text,
                             [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

BytesView without_spaces(BytesView text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

std::string lower_case(BytesView text) {
  std::string result(text);
  for (char& c : result) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return result;
}

}  // namespace plumbline::http1
