#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "real/plumbd/replica_flags.h"

namespace plumbline::process {

// The options of `plumbd replica` for the maintenance of an MVCC store:
// docs/operating/etcd-maintenance.md.
struct MaintenanceFlags {
  std::int64_t quota_backend_bytes = 0;
  std::string auto_compaction_mode = "periodic";
  std::string auto_compaction_retention = "0";
  bool initial_corrupt_check = false;
  std::string corrupt_check_time = "0s";
  std::string etcd_version = etcd::MaintenanceOptions().etcd_version;
  std::optional<std::string> restore;
  std::optional<std::uint64_t> bump_revision = {};
  bool mark_compacted = false;
  bool compact_hash_check = false;
  std::string compact_hash_check_time = "1m";
  std::vector<std::string> feature_gates = {};
};

void add_flags(CLI::App& command, MaintenanceFlags& flags);
// Errors: that of `settings`; kInvalid, with one line for the operator.
Result<ReplicaSettings> with_maintenance(Result<ReplicaSettings> settings,
                                         const MaintenanceFlags& flags);

}  // namespace plumbline::process
