#include "network/http1/head.h"

#include <algorithm>

#include "nodes/base/lower_case.h"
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

std::optional<Malformed> parse_framing(const Headers& headers, Framing& framing) {
  // The parser of the headers has checked that all elements are the same number.
  for_each_element(headers, "content-length",
                   [&](BytesView text) { framing.length = parse_number<std::uint64_t>(text); });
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

bool has_control(BytesView text) {
  return std::ranges::any_of(text,
                             [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

BytesView without_spaces(BytesView text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

}  // namespace plumbline::http1
