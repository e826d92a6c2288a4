#pragma once

#include <string_view>

namespace plumbline::reports {

// The files in page/, which the build embeds.
std::string_view page_script();  // of every page; it comes before diagram_script()
std::string_view diagram_controls();
std::string_view diagram_script();
std::string_view diagram_style();

}  // namespace plumbline::reports
