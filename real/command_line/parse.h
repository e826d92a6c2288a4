#pragma once

#include <CLI/CLI.hpp>
#include <optional>

namespace plumbline {

// Parses the arguments, and runs the callback of their command. CLI11's parser is compiled only
// here. Returns what ended the parsing early, if anything: a wrong argument, or an option like
// --help. For the latter, the exit code is 0 and the text has been printed.
std::optional<CLI::ParseError> parse_arguments(CLI::App& app, int argc, const char* const* argv);

}  // namespace plumbline
