#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "real/process/replica_flags.h"

namespace plumbline::process {

// The flags of `plumbd partition`, as they were typed.
struct PartitionFlags {
  ReplicaFlags replica;  // of the registry and of each partition
  std::string listen_control = "127.0.0.1:6001";
  std::optional<std::string> admin_token_file;
  std::string policy = "raft";
  std::string state_store = "rocksdb";
  std::uint64_t cache_mib = 0;
  std::uint64_t entry_mib_max = 128;
  partition::Options options;  // those that need no translation
  std::optional<std::string> restore = {};
};

void add_flags(CLI::App& command, PartitionFlags& flags);

// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> understand(const PartitionFlags& flags);

}  // namespace plumbline::process
