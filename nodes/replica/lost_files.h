#pragma once

#include <string>

#include "nodes/base/result.h"
#include "nodes/replica/options.h"
#include "nodes/replica/recovery.h"
#include "nodes/world/disk.h"

// What a start does about files that are missing. A replica that no leader can repair halts before
// it changes anything, so that the operator can put the file back.
namespace plumbline::replica {

// The end of the reason for a halt. The second is for a node that may have peers.
inline constexpr const char* kSoleMemberAdvice =
    "; put back what is missing or damaged and start the node again, or run `plumbd recover` on "
    "its data directory, which shows what can be saved";
inline constexpr const char* kAnyMemberAdvice =
    "; put back what is missing or damaged and start the node again, or replace this node as a new "
    "member; if it is the only member, run `plumbd recover` on its data directory instead";

bool is_only_voter(const GroupLog& found, ReplicaId self);

// Why the log of a group lacks the state that it continues, with the names of the folders.
std::string describe_lost_state(const ReplicaOptions& options, GroupId group,
                                const GroupLog& found);

// For the time before a state machine makes empty files. Errors: kCorrupt if each majority needs
// `self`, its log needs a state, and there are neither state files nor snapshots; those of the
// disk.
Status check_state_exists(Yield& yield, Disk& disk, const ReplicaOptions& options, GroupId group,
                          ReplicaId self, const GroupLog& found);

// For the time before the log makes its first segment. Errors: kCorrupt, with advice, if the folder
// of the log is missing or empty although an earlier start had opened it; those of the disk.
Status check_log_exists(Yield& yield, Disk& disk, const std::string& directory, GroupId group);

// Keeps the segments of a log among what is set aside, as they are now.
Status copy_log_aside(Yield& yield, Disk& disk, const std::string& directory);

}  // namespace plumbline::replica
