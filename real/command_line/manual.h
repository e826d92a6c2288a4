#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <utility>
#include <vector>

namespace plumbline {

// What a program says about itself beside its commands and options.
struct Manual {
  std::vector<std::pair<std::string, std::string>> first_commands;  // and what each does
  std::vector<std::pair<int, std::string>> exit_codes;
};

// Adds the options --man-page and --bash-completion. Like --help, they describe all commands and
// options that `app` has when it parses, and end with CLI::Success.
void add_manual_options(CLI::App& app, Manual manual);

// What a program prints when it is started without arguments.
std::string first_steps(const CLI::App& app, const Manual& manual);

}  // namespace plumbline
