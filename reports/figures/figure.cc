#include "reports/figures/figure.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/history/utf8.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

constexpr std::size_t kLabelCharactersMax = 600;

// DejaVu Sans is the widest of the usual fonts. A character of several bytes counts at its first.
double width_of(char c) {
  if (!checker::begins_character(c)) return 0;
  if ((c & 0x80) != 0 || std::string_view("%@MWmw#+<=>^~").contains(c)) return 13;
  if (std::string_view(" !\"'(),-./:;I[]fijlrt|").contains(c)) return 5.4;
  return c >= 'A' && c <= 'Z' ? 10.2 : 8.3;
}

}  // namespace

std::string figure_html(std::string_view label, std::string_view svg,
                        std::string_view legend_html) {
  return fmt::format(
      "<div class=\"scroll hero\" tabindex=\"0\" role=\"region\" aria-label=\"{}\">\n{}</div>\n"
      "<p class=\"dim\">{}</p>\n",
      markup(label), svg, legend_html);
}

double widest_width(std::string_view text) {
  double width = 0;
  for (const char c : text) width += width_of(c);
  return width;
}

std::vector<std::string> wrap_label(std::string_view text, double width) {
  const std::string whole = shortened(plain(text), kLabelCharactersMax);
  std::vector<std::string> lines;
  for (std::string_view rest = whole; !rest.empty();) {
    std::size_t end = 1;
    for (double used = width_of(rest[0]); end < rest.size(); ++end) {
      used += width_of(rest[end]);
      if (used > width && checker::begins_character(rest[end])) break;
    }
    const std::size_t space = end == rest.size() ? std::string_view::npos : rest.rfind(' ', end);
    lines.emplace_back(rest.substr(0, std::min(space, end)));
    rest.remove_prefix(space == std::string_view::npos ? end : space + 1);
  }
  return lines;
}

}  // namespace plumbline::reports
