#pragma once

#include <cstdint>
#include <optional>

#include "nodes/raft/types.h"
#include "nodes/replica/options.h"
#include "nodes/world/world.h"

// The log of a store that starts from a backup or a command. These functions block the thread for
// the disk.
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

// The same for a store without data, which has the identity `options.raft.new_identity`.
Status write_empty_log(World& world, const ReplicaOptions& options);

// For a restore: `options.raft.new_identity` if `plumbd init` has set that, and otherwise `usual`.
inline raft::GroupIdentity new_identity_or(const ReplicaOptions& options,
                                           raft::GroupIdentity usual) {
  return options.raft.new_identity ? options.raft.new_identity : usual;
}

// Before a restore writes a state of a known size. Errors: kNoSpace, with both sizes.
Status check_state_fits(Disk& disk, std::uint64_t bytes);

// For a store whose first group keeps its state in memory. From begin_restore() until
// end_restore() has succeeded, no node starts on the disk. Returns a new identity. Errors: as of
// check_has_no_log().
Result<raft::GroupIdentity> begin_restore(World& world, const ReplicaOptions& options);
// Writes `state` as the snapshot at `first.applied`, and the log of a new store that has only this
// member. REQUIRES: the machine has the digest 0 when it has loaded `state`.
Status end_restore(World& world, const ReplicaOptions& options, const FirstLog& first,
                   machine::Snapshot& state);

}  // namespace plumbline::replica
