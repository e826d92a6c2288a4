#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::reports {

// A figure in a frame that scrolls on a narrow screen, with its legend below.
std::string figure_html(std::string_view label, std::string_view svg, std::string_view legend_html);

// The most pixels that a line in the size of a label takes, in any usual font.
double widest_width(std::string_view text);
// SVG does not wrap text. This breaks it at spaces, and within a word only if that is too wide
// by itself. Nothing is left out of a text of up to 600 characters.
std::vector<std::string> wrap_label(std::string_view text, double width);

}  // namespace plumbline::reports
