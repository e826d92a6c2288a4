#pragma once

#include <CLI/CLI.hpp>

#include "scenarios/cli/commands.h"

// The options with which `sim` and `crash` name a subject, and the scenarios that they stand for.
namespace plumbline::cli {

// For Program::add_subject_options.
Program::MakeSuite add_subject_options(CLI::App& sim, const Program& program);

// Each adds the options of one kind. --bin comes first, and brings those that the kinds share.
Program::MakeSuite add_bin_options(CLI::App& sim);
Program::MakeSuite add_server_options(CLI::App& sim, const Program& program);
Program::MakeSuite add_run_option(CLI::App& sim);

// For `crash --server`. REQUIRES: the command has --time and --file-system.
Program::MakeSuite add_crashed_server_options(CLI::App& crash);

// Refuses a line that is empty, or that no scenario file could hold.
CLI::Validator is_shell_line();

// Returns whether the option was given. Otherwise `value` stays as it is.
template <class T>
bool read_option(const CLI::App& command, const char* name, T& value) {
  if (command.count(name) > 0) command.get_option(name)->results(value);
  return command.count(name) > 0;
}

}  // namespace plumbline::cli
