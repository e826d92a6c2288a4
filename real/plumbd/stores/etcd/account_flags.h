#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <string>

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// etcd's options for passwords and tokens.
struct AccountFlags {
  std::string token = "simple";
  std::int64_t token_ttl = 300;
  int bcrypt_cost = 10;
};

void add_flags(CLI::App& command, AccountFlags& flags);
// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> with_accounts(Result<ReplicaSettings> settings, const AccountFlags& flags);

}  // namespace plumbline::process
