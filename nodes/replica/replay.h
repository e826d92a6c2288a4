#pragma once

#include "nodes/replica/node_log.h"
#include "nodes/replica/options.h"
#include "nodes/replica/recovery.h"

namespace plumbline::replica {

class Group;

// A restart never takes a member back. The state machine starts from its last snapshot or flush,
// and the commit index is not synced with each write. So after a start, the member shows its state
// only when it has applied an entry that is not before any which it had applied earlier:
//   - after an orderly stop, the entry that its note names;
//   - if it applies only what is durable in its log, the last entry of that log. An entry of a
//     later term will do too, because it comes after all committed entries of that log;
//   - in any case, a read index that it has obtained since the start.
class Replay {
 public:
  Replay(Group& group, World& world, NodeLog& log);

  // That entry. Zero: only a leader can tell.
  LogIndex until() const { return until_; }
  // No later entry is applied. Zero: the node does not stop.
  LogIndex stops_at() const { return stops_at_; }

  // At the start, in this order.
  Status take_stop_note(Yield& yield, const GroupLog& found);
  void plan(raft::Raft::Recovered& found);

  void note_applied(LogIndex index, Term term);
  // REQUIRES: no earlier start has applied an entry after this one.
  void limit(LogIndex index);
  void ask_for_limit();
  // The last step before the node ends: stops applying, and notes on the disk at which entry. True
  // when that is done.
  bool note_stop();

 private:
  const raft::Raft& core() const;

  Group& group_;
  World& world_;
  NodeLog& log_;
  const ReplicaOptions& options_;
  LogIndex until_;
  Term last_term_;  // of the log at the start, if until_ is the end of that log
  bool is_asking_ = false;
  Instant ask_again_at_;
  LogIndex stops_at_;
  bool has_noted_stop_ = false;
};

}  // namespace plumbline::replica
