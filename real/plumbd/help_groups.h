#pragma once

#include <CLI/App.hpp>

namespace plumbline::process {

// Lets --help of a store's command begin with what a newcomer needs, and end with the tuning.
void arrange_help(CLI::App& command);

}  // namespace plumbline::process
