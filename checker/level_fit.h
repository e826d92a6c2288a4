#pragma once

#include <string>
#include <string_view>

#include "checker/guarantees/guarantees.h"

namespace plumbline::checker {

// The guarantee that has this name or alias; nullptr if there is none.
const GuaranteeInfo* guarantee_behind(std::string_view name);

// Why no history of this model can be held to this level; empty if it can.
std::string misfit_of_level(const std::string& model, const std::string& level);

}  // namespace plumbline::checker
