#pragma once

#include <string_view>

namespace plumbline::reproducer {

// The text of functions.sh.
std::string_view shell_functions();

}  // namespace plumbline::reproducer
