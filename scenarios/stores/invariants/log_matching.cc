// I3: entries of one index and term are one entry, and what lies before them is the same too. And
// what of a log survives a restart (I2, I10): everything that was synced.

#include <algorithm>

#include "nodes/replica/group_host.h"
#include "scenarios/stores/invariants/raft_invariants.h"

namespace plumbline::scenarios {
namespace {

// After so many events, one more position of a log is compared again, round and round. That finds
// what was overwritten in the middle, at a cost that does not grow with the log.
constexpr std::uint64_t kEventsPerComparison = 4;

}  // namespace

void RaftInvariants::observe_start(Mirror& mirror, const replica::Group& member) {
  const raft::Raft& core = *member.core();
  if (mirror.replica != core.self()) {
    if (mirror.durable) replaced_.push_back(mirror);
    mirror = Mirror{.node = mirror.node,
                    .replica = core.self(),
                    .damages_at_start = mirror.damages_at_start,
                    .life = mirror.life};
  }
  // The first entry of a hosted group is in no log: it is the base with which the group begins.
  if (is_hosted_ && committed_.empty() && core.base().index == replica::kBirthIndex) {
    const raft::Entry first = raft::Raft::bootstrap(core.base().configuration).entries.front();
    committed_.push_back({logged(first), first.term, replica::kBirthIndex});
  }
  if (mirror.incarnation) check_restart(mirror, member);
  if (violation_) return;
  mirror.incarnation = simulation_.incarnation(mirror.node);
  mirror.damages_before = mirror.damages_at_start;
  mirror.group = member.options().group;
  mirror.log_options = member.options().log;
  mirror.make_machine = member.options().make_machine;
  mirror.before.reset();
  mirror.commit = core.base().index;
  mirror.applied = {};
  mirror.base = {};
  mirror.log.clear();
  mirror.cursor = 0;
  mirror.snapshot = {};
  mirror.removal = {};
  mirror.on_disk.reset();
}

// A damaged disk excuses no forgotten term or vote, for they are in two places; and lost entries
// only when the replica says so, or when they were the last batch.
void RaftInvariants::check_restart(Mirror& mirror, const replica::Group& member) {
  const raft::Raft& core = *member.core();
  Harm harm = harm_to(mirror);
  // A start reads the whole log, but not all files of a state machine. So the replica may find
  // damage from before that start later, and drop its state then.
  const bool has_dropped_state = member.saved() < mirror.kept_state;
  if (has_dropped_state && damages_(mirror.node) > 0) harm = std::max(harm, Harm::kOnce);
  raft::HardState promised = mirror.promised;
  // What is lost counts as committed no longer.
  if (harm != Harm::kNone) promised.commit = {};
  const auto broken = raft::check_restart(promised, core);
  if (broken && harm != Harm::kOften) {
    return fail(broken->invariant, name(mirror.node) + " restarted: " + broken->detail);
  }
  const raft::Doubt& doubt = core.hard_state().doubt;
  for (LogIndex i = core.base().index.next(); i <= mirror.durable; i = i.next()) {
    if (i <= core.last_index() && mirror.holds(i, logged(core.entry(i)))) continue;
    const bool said = doubt && doubt.until >= mirror.durable;
    const bool excused =
        harm == Harm::kOften || (harm == Harm::kOnce && (said || i > mirror.durable_before));
    if (excused) {
      mirror.lost_up_to = std::max(mirror.lost_up_to, mirror.durable);
      for (; said && i <= mirror.durable; i = i.next())
        mirror.known_lost[i] = mirror.log[i.value - 1];
      return;
    }
    return fail(raft::invariant::kDurability,
                name(mirror.node) + " had synced entry " + at(i) + " of term " +
                    std::to_string(mirror.log[i.value - 1].term.value) +
                    ", and lacks it after a restart");
  }
}

void RaftInvariants::observe_log(Mirror& mirror, const raft::Raft& core) {
  if (mirror.base != core.base().index) observe_base(mirror, core);
  if (violation_) return;
  // The mirror's tail that the log no longer has as it was.
  const std::size_t base = core.base().index.value;
  std::size_t same = std::min<std::size_t>(mirror.log.size(), core.last_index().value);
  while (same > base && mirror.log[same - 1].term != core.term_at(LogIndex(same))) --same;
  mirror.has_removed_entries |= same < mirror.log.size();
  if (same < mirror.log.size() && same == core.last_index().value) {
    return fail(raft::invariant::kOnlyConflictsRemove,
                name(mirror.node) + " removes the entries after entry " + at(core.last_index()) +
                    ", although no entry of a leader conflicts with them");
  }
  compare_log_from(mirror, core, LogIndex(same + 1));
  if (++mirror.cursor % kEventsPerComparison != 0 || mirror.log.size() <= base) return;
  const std::uint64_t turn = mirror.cursor / kEventsPerComparison;
  const LogIndex index(1 + base + turn % (mirror.log.size() - base));
  if (!mirror.holds(index, logged(core.entry(index)))) compare_log_from(mirror, core, index);
}

// A log that begins behind a snapshot stands for what was committed up to there (thesis 5.1).
void RaftInvariants::observe_base(Mirror& mirror, const raft::Raft& core) {
  const raft::SnapshotMeta& base = core.base();
  const std::string what =
      "the log of " + name(mirror.node) + " starts after entry " + at(base.index);
  if (base.index.value > committed_.size()) {
    return fail(raft::invariant::kLeaderCompleteness, what + ", which was never committed");
  }
  if (base.index && committed_[base.index.value - 1].entry.term != base.term) {
    return fail(raft::invariant::kLogMatching,
                what + " of term " + std::to_string(base.term.value) +
                    ", but the entry committed there has term " +
                    std::to_string(committed_[base.index.value - 1].entry.term.value));
  }
  std::size_t same = std::min<std::size_t>(mirror.log.size(), base.index.value);
  while (same > 0 && mirror.log[same - 1] != committed_[same - 1].entry) --same;
  if (same < base.index.value) {
    mirror.has_removed_entries |= same < mirror.log.size();
    mirror.log.resize(same);
    for (std::size_t i = same; i < base.index.value; ++i) {
      mirror.log.push_back(committed_[i].entry);
    }
  }
  mirror.base = base.index;
  mirror.on_disk.reset();
}

// REQUIRES: first > core.base().index.
void RaftInvariants::compare_log_from(Mirror& mirror, const raft::Raft& core, LogIndex first) {
  mirror.log.resize(std::min<std::size_t>(mirror.log.size(), first.value - 1));
  for (LogIndex i = first; i <= core.last_index(); i = i.next()) {
    mirror.log.push_back(logged(core.entry(i)));
    know_entry(mirror, core, i);
  }
}

void RaftInvariants::know_entry(const Mirror& mirror, const raft::Raft& core, LogIndex index) {
  const LoggedEntry& entry = mirror.log[index.value - 1];
  const LoggedEntry previous = index.value == 1 ? LoggedEntry{} : mirror.log[index.value - 2];
  const auto [known, fresh] =
      known_.try_emplace({index, entry.term}, Known{entry.payload, previous});
  if (fresh) return know_configuration(mirror, core, index);
  const std::string which = "entry " + at(index) + " of term " + std::to_string(entry.term.value);
  if (known->second.payload != entry.payload) {
    fail(raft::invariant::kLogMatching,
         which + " on " + name(mirror.node) +
             " differs from the entry of this index and term that was seen before");
  } else if (known->second.previous != previous) {
    fail(raft::invariant::kLogMatching,
         which + " on " + name(mirror.node) + " follows an entry of term " +
             std::to_string(previous.term.value) +
             "; where it was seen before, it follows an entry of term " +
             std::to_string(known->second.previous.term.value));
  }
}

}  // namespace plumbline::scenarios
