#pragma once

#include <optional>

#include "nodes/raft/types.h"
#include "nodes/replica/options.h"
#include "nodes/world/world.h"

// The log of a store that starts from a backup. These functions block the thread for the disk.
namespace plumbline::replica {

// Errors: kInvalid when the disk has a log; those of the disk.
Status check_has_no_log(Disk& disk);

struct FirstLog {
  // The files of the state machine stand for the entries up to here. The log does not have them, so
  // each later member receives those files.
  LogIndex applied;
  // Equal for all first members. It must differ from that of the former store, whose members may
  // still run. Members that cannot share a random number give a provisional one (kinship.h).
  raft::GroupIdentity identity;
  // The first members may give different commands. The store applies one of them before any other.
  std::optional<Blob> command = std::nullopt;
};

// Writes the log of one of `options.members` in one step. After an error or a crash, the call can
// be repeated.
Status write_first_log(World& world, const ReplicaOptions& options, const FirstLog& first);

}  // namespace plumbline::replica
