#pragma once

#include <CLI/CLI.hpp>

namespace plumbline {

// --help shows this group of options last, and the others in the order of their first options.
inline constexpr const char* kTuningGroup = "Tuning and debugging";

// Gives --help of this command and of those below it one layout with each version of CLI11. The
// manual's page of flags is made from it, and later versions would also rewrap our examples.
// A command with a formatter of its own keeps that.
void use_help_layout(CLI::App& command);

}  // namespace plumbline
