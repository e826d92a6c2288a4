#pragma once

#include <cstddef>
#include <string>

#include "reports/diagram/diagram.h"

namespace plumbline::reports {

// The diagram with its controls and its data, which take at most half of `bytes_left`. Where
// scripts do not run, the section shows a timeline of the operations and faults. The page needs the
// script and the style sheet of page_files.h.
std::string diagram_section(const Diagram& diagram, const RunFiles& run, std::size_t bytes_left);

}  // namespace plumbline::reports
