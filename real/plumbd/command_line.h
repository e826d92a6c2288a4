#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "real/console/page_files.h"
#include "real/plumbd/exit_code.h"

namespace plumbline::process {

// The command line of plumbd, while the stores add their commands to it.
struct CommandLine {
  // Adds a command that has the options of add_flags(command, Flags&), and that `run` carries out.
  template <class Flags>
  CLI::App& add(const char* name, const char* help, std::function<Exit(const Flags&)> run) {
    CLI::App& command = *app.add_subcommand(name, help);
    const auto flags = std::make_shared<Flags>();
    add_flags(command, *flags);
    runs[&command] = [flags, run = std::move(run)] { return run(*flags); };
    return command;
  }

  CLI::App& app;
  // The words that will be parsed. A command may replace them.
  int argc;
  char** argv;
  std::span<const console::PageFile> console_files;
  std::map<const CLI::App*, std::function<Exit()>> runs = {};
};

}  // namespace plumbline::process
