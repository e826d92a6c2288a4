// I5: what is committed or applied at an index is the same everywhere. I6: a commit rests on a
// quorum's disks. I7: a leader knows no more of a follower than is there. I11: equal index, equal
// state.

#include <algorithm>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "scenarios/stores/invariants/majority.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {
void RaftInvariants::observe_commit(Mirror& mirror, const raft::Raft& core) {
  for (LogIndex i = mirror.commit.next(); i <= core.commit() && !violation_; i = i.next()) {
    if (i.value > committed_.size()) {
      first_commit(mirror, core, i);
    } else if (!mirror.holds(i, committed_[i.value - 1].entry)) {
      fail(raft::invariant::kStateMachineSafety,
           name(mirror.node) + " commits entry " + at(i) + " of term " +
               std::to_string(core.term_at(i).value) +
               ", but the entry committed there before has term " +
               std::to_string(committed_[i.value - 1].entry.term.value));
    }
  }
  mirror.commit = core.commit();
  if (violation_ || committed_.empty()) return;
  const LogIndex configured = committed_.back().configuration;
  if (configured == members_index_ || core.commit() < configured) return;
  members_ = core.meta_at(core.commit()).configuration;
  members_index_ = configured;
}

// Nobody has seen this index committed before. The configuration's entry 1 is committed by
// definition.
void RaftInvariants::first_commit(const Mirror& mirror, const raft::Raft& core, LogIndex index) {
  const LoggedEntry entry = mirror.log[index.value - 1];
  const bool configures =
      committed_.empty() || core.entry(index).kind == raft::EntryKind::kConfiguration;
  committed_.push_back({entry, core.term(), configures ? index : committed_.back().configuration});
  if (index == LogIndex(1)) return;
  raft::Voters holders;
  for (const Mirror& other : mirrors_) {
    if (other.holds_durably(index, entry)) holders.push_back(other.replica);
  }
  // The event that commits may end with the next configuration.
  const LogIndex began = mirror.before ? mirror.before->last_index : core.last_index();
  const raft::Configuration configuration =
      core.meta_at(std::clamp(began, core.commit(), core.last_index())).configuration;
  // Only then are disks read: it is slow.
  if (!may_decide(configuration, holders)) {
    holders.clear();
    for (const Mirror& other : mirrors_) {
      // An acknowledgment can arrive after damage has taken the synced entry. While its sender is
      // in doubt about that entry, this is the same as damage after the commit.
      if (has_synced(other, index, entry) || other.knows_it_has_lost(index, entry))
        holders.push_back(other.replica);
    }
    // An acknowledgment can arrive after its sender has lost its disk. That replica never votes
    // again, so each later majority includes another holder.
    for (const Mirror& other : replaced_) {
      if (raft::is_voter(configuration, other.replica) && other.holds_durably(index, entry) &&
          std::ranges::count(holders, other.replica) == 0)
        holders.push_back(other.replica);
    }
  }
  if (may_decide(configuration, holders)) {
    // Thesis 3.6.2: a leader counts replicas for entries of its own term only; earlier ones follow.
    if (core.role() != raft::Role::kLeader || core.term_at(core.commit()) == core.term()) return;
    return fail(raft::invariant::kCommitRule,
                name(mirror.node) + " leads term " + std::to_string(core.term().value) +
                    " and counts replicas to commit entry " + at(core.commit()) +
                    " of the earlier term " + std::to_string(core.term_at(core.commit()).value));
  }
  fail(raft::invariant::kCommitRule,
       name(mirror.node) + " commits entry " + at(index) + " of term " +
           std::to_string(entry.term.value) + ", which is synced on only " +
           std::to_string(holders.size()) + " of " + raft::describe(configuration));
}

void RaftInvariants::observe_progress(const Mirror& mirror, const raft::Raft& core) {
  const raft::Leader* const leader = core.leading();
  if (leader == nullptr) return;
  for (const raft::Progress& peer : leader->peers) {
    if (!peer.match) continue;
    const Mirror* const follower = find(peer.id);
    if (follower == nullptr) continue;
    const NodeId node = follower->node;
    if (peer.match <= core.base().index ||
        has_synced(*follower, peer.match, mirror.log[peer.match.value - 1]))
      continue;
    // A follower that has moved on to a later term owes this leader nothing any more.
    if (follower->before && follower->before->term > core.term()) continue;
    // A leader is not told at once what a follower has lost.
    if (peer.match <= follower->lost_up_to || harm_to(*follower) != Harm::kNone) continue;
    return fail(raft::invariant::kMatchIsDurable,
                "leader " + name(mirror.node) + " has match index " + at(peer.match) + " for " +
                    name(node) + ", which has not synced this entry of term " +
                    std::to_string(core.term_at(peer.match).value));
  }
}

// Only a follower that reports lost entries may make its match index decrease.
void RaftInvariants::observe_matches(Mirror& mirror, const raft::Raft& core) {
  if (core.leading() == nullptr) return mirror.matches.clear();
  const auto& peers = core.leading()->peers;
  mirror.matches.resize(peers.size());
  for (std::size_t i = 0; i < peers.size(); ++i) {
    const raft::Progress& peer = peers[i];
    const auto [id, match] = std::exchange(mirror.matches[i], {peer.id, peer.match});
    if (id != peer.id || match <= peer.match || peer.in_doubt) continue;
    fail(raft::invariant::kMatchNeverDecreases,
         "leader " + name(mirror.node) + " lowers the match index of " + raft::describe(id) +
             " from " + at(match) + " to " + at(peer.match));
  }
}

void RaftInvariants::observe_applied(Mirror& mirror, const replica::Group& member) {
  mirror.kept_state = member.saved();
  const LogIndex applied = member.applied();
  if (applied < member.core()->base().index && member.state().unpacks())
    mirror.unpacked = member.core()->base().index;
  if (member.has_replayed()) {
    // A damaged disk may lose its last batch unnoticed.
    if (applied < mirror.shown && damages_(mirror.node) == 0) {
      return fail("a restart never takes a member back",
                  name(mirror.node) + " serves stale reads at entry " + at(applied) +
                      ", but served them at entry " + at(mirror.shown) + " before its restart");
    }
    mirror.shown = applied;
  }
  if (applied == mirror.applied) return;
  // The files of a machine may hold more than a damaged log knows to be committed.
  const LogIndex committed =
      std::max(member.core()->commit(), mirror.kept_state.value_or(LogIndex()));
  if (applied < mirror.applied || applied > committed) {
    return fail(raft::invariant::kStateMachineSafety,
                "the applied index of " + name(mirror.node) + " goes from " + at(mirror.applied) +
                    " to " + at(applied) + ", with commit index " + at(member.core()->commit()));
  }
  mirror.applied = applied;
  const LogIndex durable = std::max(mirror.durable, member.core()->snapshot().index);
  if (mirror.kept_state && mirror.before && applied > durable) {
    return fail(raft::invariant::kAppliedIsDurable,
                name(mirror.node) + " applies entry " + at(applied) +
                    " to the files of its state machine, but has synced its log only up to entry " +
                    at(durable));
  }
  // While a machine with files executes a batch, it is ahead of the applied index.
  if (mirror.kept_state && applied != member.core()->commit()) return;
  const std::uint64_t digest = member.state().digest();
  const auto [known, first] = digests_.try_emplace(applied, Digest{digest, mirror.node});
  if (first || known->second.digest == digest) return;
  fail(raft::invariant::kEqualStates, name(mirror.node) + " and " + name(known->second.node) +
                                          " have different states after entry " + at(applied));
}

}  // namespace plumbline::scenarios
