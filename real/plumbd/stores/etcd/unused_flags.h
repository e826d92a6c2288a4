#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "nodes/base/result.h"

// The flags of etcd_settings() that are ignored or refused.
namespace plumbline::process {

void add_unused_flags(CLI::App& command);
// Those that were given, after `command` was parsed. Errors: the reason of one that is refused.
Result<std::vector<std::string>> find_unused_flags(const CLI::App& command);

}  // namespace plumbline::process
