#include "reports/figures/figure.h"

#include <fmt/format.h>

#include "reports/text.h"

namespace plumbline::reports {

std::string figure_html(std::string_view label, std::string_view svg,
                        std::string_view legend_html) {
  return fmt::format(
      "<div class=\"scroll hero\" tabindex=\"0\" role=\"region\" aria-label=\"{}\">\n{}</div>\n"
      "<p class=\"dim\">{}</p>\n",
      markup(label), svg, legend_html);
}

std::vector<std::string> wrap_label(std::string_view text, std::size_t columns,
                                    std::size_t lines_max) {
  std::vector<std::string> lines;
  while (text.size() > columns && lines.size() + 1 < lines_max) {
    const std::size_t space = text.rfind(' ', columns);
    if (space == std::string_view::npos) break;
    lines.emplace_back(text.substr(0, space));
    text.remove_prefix(space + 1);
  }
  lines.push_back(shortened(text, columns));
  return lines;
}

}  // namespace plumbline::reports
