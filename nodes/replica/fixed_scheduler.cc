#include "nodes/replica/fixed_scheduler.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

const trace::Probe kStateDamaged{"replica.state_damaged", trace::Probe::Need::kAfterDamage};

}  // namespace

void FixedScheduler::start_applying() {
  world_.tasks.spawn("apply", [this](Yield& yield) { apply_loop(yield); });
  to_apply_.set();
}

void FixedScheduler::apply_loop(Yield& yield) {
  for (;;) {
    to_apply_.wait(yield);
    marks::may_stall(yield, "replica.before_apply");
    to_apply_.clear();
    while (group_.applied() < group_.last_to_apply()) {
      // Between two batches, so that a batch never meets another state than it began with.
      if (group_.applied() < core().base().index && !continue_from_snapshot(yield)) return;
      if (const Status applied = group_.apply_batch(yield); !applied) {
        return give_up_machine("cannot apply the log: ", applied.error(), core().configuration());
      }
      group_.requests().answer_reads_up_to(group_.applied());
      if (group_.snapshots().is_due()) group_.snapshots().wake();
      if (marks::unusual("replica.early_snapshot")) group_.snapshots().renew();
      const bool backlog = group_.applied() < group_.last_to_apply();
      if (backlog || group_.options().apply_pause > Duration{}) {
        world_.tasks.sleep_until(yield, world_.clock.now() + group_.options().apply_pause);
      }
    }
  }
}

// Installs a leader's snapshot, and removes older ones. False: the node halts.
bool FixedScheduler::continue_from_snapshot(Yield& yield) {
  const raft::SnapshotMeta wanted = core().snapshot();
  if (!group_.replace_machine(yield)) return false;
  if (group_.applied() != wanted.index) return true;
  const log::SnapshotId kept{wanted.index, wanted.term};
  marks::may_stall(yield, "snapshot.installed");
  log::SnapshotStore& files = group_.snapshots().store();
  const auto removed = group_.machine()->unpacks() ? files.remove_before(yield, kept)
                                                   : files.remove_older(yield, kept, wanted.index);
  if (removed) return true;
  if (removed.error().code != Errc::kCorrupt) {
    world_.tasks.halt("cannot remove old snapshots: " + removed.error().message());
    return false;
  }
  // The file was good a moment ago. The older ones stay until one is written that can be read.
  group_.snapshots().renew();
  return true;
}

void FixedScheduler::send_message(const raft::Message& message) {
  // The state that it stands for goes with it, and takes its time.
  if (message.kind == raft::MessageKind::kSnapshot) return group_.snapshots().send(message);
  group_.transmit(message);
}

void FixedScheduler::end_update() {
  tell_leader();
  group_.set_deadline();
}

void FixedScheduler::tell_leader() {
  const ReplicaId leader = core().leader();
  if (std::exchange(told_leader_, leader) == leader) return;
  const std::string term = " in term " + std::to_string(core().term().value);
  if (!leader) return group_.notice("has no leader" + term);
  if (leader == group_.options().self) return group_.notice("leads" + term, Notice::Level::kInfo);
  group_.notice("follows node " + std::to_string(group_.leader_node().value) + term,
                Notice::Level::kInfo);
}

// The space that is left is needed for entries that are not committed yet.
bool FixedScheduler::is_over_limit() const {
  const std::uint64_t most = group_.options().log_bytes_max;
  return most != 0 && log_.bytes() >= most - most / 8;
}

// A damaged file is never served. When other members have the state, it is set aside here, and a
// leader sends it again (recovery.cc).
void FixedScheduler::give_up_machine(const char* what, const Error& error,
                                     const raft::Configuration& members) {
  if (group_.snapshots().is_discarded()) return;
  if (error.code == Errc::kCorrupt) world_.trace.reached(kStateDamaged);
  const std::string reason = what + error.message();
  const raft::Voters voters = raft::voters_of(members);
  const bool others = std::any_of(voters.begin(), voters.end(), [this](ReplicaId voter) {
    return voter != group_.options().self;
  });
  // This may be the only member, and what is left of the state the only copy.
  if (error.code == Errc::kCorrupt && voters.empty()) {
    return world_.tasks.halt(reason + "; the log does not name the members any more" +
                             kAnyMemberAdvice);
  }
  if (error.code != Errc::kCorrupt) return world_.tasks.halt(reason);
  if (!others) return world_.tasks.halt(reason + kSoleMemberAdvice);
  group_.snapshots().note_discarded();
  world_.tasks.spawn("discard", [this, reason](Yield& yield) {
    marks::may_stall(yield, "replica.before_discard");
    const Status discarded = group_.machine()->discard(yield);
    if (!discarded) return world_.tasks.halt(reason + "; " + discarded.error().message());
    world_.tasks.restart(reason + "; a leader sends the state again");
  });
}

}  // namespace plumbline::replica
