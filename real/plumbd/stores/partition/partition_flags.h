#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "real/plumbd/replica_flags.h"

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
  std::uint64_t partition_mib_max = planner::Limits().partition_bytes_max >> 20;
  std::int64_t move_mib_per_second = planner::Limits().move_bytes_per_second >> 20;
  std::int64_t rebuild_after_seconds = planner::Limits().rebuild_after.ns / seconds(1).ns;
  std::int64_t settle_seconds = planner::Limits().settle_time.ns / seconds(1).ns;
};

void add_flags(CLI::App& command, PartitionFlags& flags);

// Errors: kInvalid, with one line for the operator.
Result<ReplicaSettings> understand(const PartitionFlags& flags);

}  // namespace plumbline::process
