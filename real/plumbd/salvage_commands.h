#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "real/plumbd/exit_code.h"

// `plumbd inspect` and `plumbd recover`, for the data directory of a stopped node, and
// `plumbd confirm`, whose node may run.
namespace plumbline::process {

struct SalvageFlags {
  enum class Command { kNone, kInspect, kRecover, kConfirm };
  Command command = Command::kNone;
  std::string data;
  bool accepts_loss = false;
  bool from_aside = false;
};

void add_salvage_commands(CLI::App& app, SalvageFlags& flags);
// REQUIRES: one of these commands was given.
Exit run_salvage(const SalvageFlags& flags);

}  // namespace plumbline::process
