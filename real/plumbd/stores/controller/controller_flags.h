#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "real/plumbd/node_flags.h"
#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// The flags of `plumbd controller`. Without any, the process is the only member.
struct ControllerFlags {
  ReplicaFlags replica;
  std::optional<std::string> admin_token_file;
  std::int64_t history_seconds = controller::Options().history_age.ns / seconds(1).ns;
  std::uint64_t history_mib = controller::Options().history_bytes >> 20;
  std::optional<std::string> restore;
};

// --admin-token-file, which `plumbd replica --store controller` takes too.
void add_token_flag(CLI::App& command, std::optional<std::string>& path);
// Errors: that of `settings`; kInvalid, with one line for the operator.
Result<ReplicaSettings> with_token(Result<ReplicaSettings> settings,
                                   const std::optional<std::string>& path);

void add_flags(CLI::App& command, ControllerFlags& flags);
// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> understand(const ControllerFlags& flags);

}  // namespace plumbline::process
