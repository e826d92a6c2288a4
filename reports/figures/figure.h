#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::reports {

// A figure in a frame that scrolls on a narrow screen, with its legend below.
std::string figure_html(std::string_view label, std::string_view svg, std::string_view legend_html);

// SVG does not wrap text. This breaks it at spaces, and shortens what does not fit.
std::vector<std::string> wrap_label(std::string_view text, std::size_t columns,
                                    std::size_t lines_max);

}  // namespace plumbline::reports
