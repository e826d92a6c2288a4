#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace plumbline::cli {

// "./node.py has changed"
std::string change_of(const std::string& input);

// Compares two texts of scenarios::kInputsFile. What both runs have read comes first, because the
// rest may only follow from it.
std::vector<std::string> changed_inputs(std::string_view recorded, std::string_view now);

}  // namespace plumbline::cli
