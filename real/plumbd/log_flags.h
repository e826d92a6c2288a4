#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace plumbline::process {

inline constexpr char kLogGroup[] = "Logging";

// Adds --log-level and --log-format, unless the command has them. They take effect when the command
// line is parsed.
void add_log_flags(CLI::App& command);
// Hides the lines below this level. REQUIRES: --log-level accepts it, and it is in lower case.
void set_log_level(const std::string& level);

}  // namespace plumbline::process
