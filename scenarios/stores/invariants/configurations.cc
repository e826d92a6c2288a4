// I9: who decides under one configuration and who decides under the next have somebody in common,
// or a group could be of two minds while its members change (thesis 4.1).

#include <algorithm>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "scenarios/stores/invariants/majority.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {
namespace {

// Whether some quorum of one and some quorum of the other have nobody in common: tried with every
// set of voters against those who are not in it. Groups are small.
bool may_decide_apart(const raft::Configuration& a, const raft::Configuration& b) {
  raft::Voters all = raft::voters_of(a);
  for (const ReplicaId id : raft::voters_of(b)) {
    if (std::find(all.begin(), all.end(), id) == all.end()) all.push_back(id);
  }
  for (std::uint64_t set = 0; set < std::uint64_t{1} << all.size(); ++set) {
    raft::Voters in;
    raft::Voters out;
    for (std::size_t i = 0; i < all.size(); ++i) ((set >> i & 1) != 0 ? in : out).push_back(all[i]);
    if (may_decide(a, in) && may_decide(b, out)) return true;
  }
  return false;
}

}  // namespace

// An entry that was never seen before; a configuration is in force from the moment it is in a log.
void RaftInvariants::know_configuration(const Mirror& mirror, const raft::Raft& core,
                                        LogIndex index) {
  if (core.entry(index).kind != raft::EntryKind::kConfiguration) return;
  const raft::SnapshotMeta before = core.meta_at(index.previous());
  if (before.configuration.voters.empty()) return;
  // A follower makes an entry only to drop lost replicas, without which the last change can never
  // be committed (HostedGroup::force_members). Its quorums must overlap all the same.
  const bool is_forced = core.leader() && core.leader() != core.self() &&
                         !raft::is_member(core.configuration(), core.leader());
  if (!is_forced &&
      before.configuration_index > std::max(core.commit(), LogIndex(committed_.size()))) {
    return fail(raft::invariant::kOneChangeAtATime,
                name(mirror.node) + " changes the members with entry " + at(index) +
                    ", although the configuration of entry " + at(before.configuration_index) +
                    " is not committed");
  }
  const raft::SnapshotMeta now = core.meta_at(index);
  if (!may_decide_apart(before.configuration, now.configuration)) return;
  fail(raft::invariant::kQuorumsOverlap,
       name(mirror.node) + " changes the members from " + raft::describe(before.configuration) +
           " to " + raft::describe(now.configuration) + " with entry " +
           std::to_string(index.value) +
           "; two quorums, one of each configuration, may have no voter in common");
}

void RaftInvariants::observe_snapshot(Mirror& mirror, const raft::Raft& core) {
  if (mirror.snapshot == core.snapshot().index) return;
  mirror.snapshot = core.snapshot().index;
  check_configuration(mirror, core.snapshot());
  check_configuration(mirror, core.base());
}

void RaftInvariants::check_configuration(const Mirror& mirror, const raft::SnapshotMeta& meta) {
  if (!meta.index || violation_) return;
  const LogIndex index = committed_[meta.index.value - 1].configuration;
  const LoggedEntry& entry = committed_[index.value - 1].entry;
  const raft::Entry held{entry.term, raft::EntryKind::kConfiguration, encode(meta.configuration)};
  if (meta.configuration_index == index && logged(held) == entry) return;
  fail(raft::invariant::kSnapshotConfiguration,
       "the snapshot of " + name(mirror.node) + " at entry " + at(meta.index) +
           " has the members " + raft::describe(meta.configuration) + " of entry " +
           at(meta.configuration_index) + " instead of those committed with entry " + at(index));
}

}  // namespace plumbline::scenarios
