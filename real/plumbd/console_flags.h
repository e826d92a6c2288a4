#pragma once

#include <CLI/CLI.hpp>
#include <span>
#include <string>
#include <vector>

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// What browsers may do.
struct ConsoleFlags {
  std::span<const console::PageFile> files;  // that the program contains
  std::string mode = files.empty() ? "off" : "on";
  std::vector<std::string> origins;
};

void add_flags(CLI::App& command, ConsoleFlags& flags);
// These two are for stores whose own routes serve no pages.
void add_mode_flag(CLI::App& command, ConsoleFlags& flags);
void add_host_flag(CLI::App& command, std::vector<std::string>& origins);
// Errors: kInvalid, with one line for the operator.
Result<console::Options> understand(const ConsoleFlags& flags);
// Errors: that of `settings`; kInvalid, with one line for the operator.
Result<ReplicaSettings> with_console(Result<ReplicaSettings> settings, const ConsoleFlags& flags);

}  // namespace plumbline::process
