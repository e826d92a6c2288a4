#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/raft/raft.h"

namespace plumbline::etcd {

// The entries about leases that a leader has in its log, but has not applied yet. With these it can
// answer for all other leases while a large command is applied.
class Unapplied {
 public:
  struct Checkpoint {
    LogIndex index;
    bool is_withdrawal = false;
  };

  // Reads the new entries, and forgets those up to `applied`.
  // REQUIRES: the core leads, and has all entries after `applied`.
  void follow(const raft::Raft& core, LogIndex applied);

  // Whether there is such an entry up to `last`. Only applying shows whether it succeeds, and which
  // id a new lease gets.
  bool may_grant(LogIndex last) const { return !grants_.empty() && *grants_.begin() <= last; }
  bool may_revoke(LeaseId lease, LogIndex last) const;
  std::optional<Checkpoint> last_checkpoint(LeaseId lease) const;

 private:
  void add(LogIndex index, BytesView command);

  Term term_;
  LogIndex applied_;
  LogIndex read_;
  std::set<LogIndex> grants_;
  std::set<std::pair<LeaseId, LogIndex>> revocations_;
  std::map<LeaseId, Checkpoint> checkpoints_;
};

}  // namespace plumbline::etcd
