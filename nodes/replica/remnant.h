#pragma once

#include <map>
#include <string>
#include <vector>

#include "nodes/replica/recovery.h"

namespace plumbline::replica {

// All that is readable of one group's log. Unlike a GroupLog, it also has the entries after a gap,
// and those before the base that are still in a segment. They matter when no leader can repair it.
struct Remnant {
  void take(const log::Record& record);

  // The entries that follow `index` without a gap.
  std::vector<raft::Entry> entries_after(LogIndex index) const;
  // The last entry that the readable records name.
  LogIndex end() const;
  // Of this entry. If that is lost, a term that fits between its neighbours.
  Term term_at(LogIndex index) const;
  // The base, with the latest readable configuration and its index.
  raft::SnapshotMeta latest() const;
  // A log without a base begins with its first members and a leader's empty entry. They have no
  // data, so this replaces them if they are lost and later ones are not.
  void restore_beginning(const raft::Configuration& members);

  log::Record hard_state;
  raft::SnapshotMeta base;
  GroupOrigin origin;
  std::map<LogIndex, raft::Entry> entries;
  // A lost record may have replaced this entry and earlier ones. Zero: none.
  LogIndex uncertain;
  bool is_foreign = false;  // another version has written it
};

// Skips each segment and record that is damaged or missing, and changes nothing. Errors: those of
// the disk; kInvalid for the log of another node or version.
Result<std::map<GroupId, Remnant>> read_remnants(Yield& yield, Disk& disk,
                                                 const std::string& directory,
                                                 const log::Options& options);

}  // namespace plumbline::replica
