// A restart never takes a member back. The state machine starts from its last snapshot or flush,
// and the commit index is not synced with each write. So after a start, the member shows its state
// only when it has applied an entry that is not before any which it had applied earlier:
//   - after an orderly stop, the entry that its note names;
//   - if it applies only what is durable in its log, the last entry of that log. An entry of a
//     later term will do too, because it comes after all committed entries of that log;
//   - in any case, a read index that it has obtained since the start.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

// An empty file beside the snapshots. If it is lost, the member asks a leader, as after a crash.
constexpr std::string_view kStopNote = "stopped-at-";

std::string stop_note_for(LogIndex index, Term term) {
  return std::string(kStopNote) + std::to_string(index.value) + "-" + std::to_string(term.value);
}

// Zero: the log has no such entry.
LogIndex entry_named_by(const std::string& note, const GroupLog& log) {
  for (LogIndex index = log.last_index(); index; index = index.previous()) {
    const std::optional<Term> term = log.term_at(index);
    if (!term) break;
    if (note == stop_note_for(index, *term)) return index;
  }
  return {};
}

// Of all configurations since the last one that is known to be committed.
template <class Condition>
bool holds_for_members(const raft::Raft::Recovered& found, const Condition& condition) {
  bool holds = condition(found.base.configuration);
  LogIndex index = found.base.index;
  for (const raft::Entry& entry : found.entries) {
    index = index.next();
    if (entry.kind != raft::EntryKind::kConfiguration) continue;
    const auto members = raft::decode_configuration(entry.payload.view());
    holds = (holds || index <= found.commit()) && members && condition(*members);
  }
  return holds;
}

}  // namespace

bool Group::note_stop() {
  if (replay_.stops_at) return replay_.has_noted_stop;
  if (!log_.is_on_disk() || !has_replayed() || applied_ > core_->commit()) return true;
  replay_.stops_at = core_->commit();
  const std::string path = snapshot_directory(options_.group) + "/" +
                           stop_note_for(core_->commit(), core_->term_at(core_->commit()));
  world_.tasks.spawn("note stop", [this, path](Yield& yield) {
    static_cast<void>(world_.disk.open(yield, path, OpenMode::kCreate));
    replay_.has_noted_stop = true;
  });
  return false;
}

// A note holds for one start. open_snapshots() follows, and makes its removal durable.
Status Group::take_stop_note(Yield& yield, const GroupLog& found) {
  const std::string directory = snapshot_directory(options_.group);
  const auto names = world_.disk.list(yield, directory);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : names.error();
  for (const std::string& name : *names) {
    if (!name.starts_with(kStopNote)) continue;
    const std::string path = directory + ("/" + name);
    Status removed = world_.disk.remove(yield, path);
    while (!removed && removed.error().code == Errc::kNoSpace) {
      log_.wait_to_begin(yield);
      removed = world_.disk.remove(yield, path);
    }
    if (!removed) return removed;
    replay_.until = std::max(replay_.until, entry_named_by(name, found));
  }
  return {};
}

void Group::plan_replay(raft::Raft::Recovered& found) {
  const LogIndex noted = std::exchange(replay_.until, {});
  if (found.hard_state.doubt) return;
  const LogIndex last = found.base.index.plus(found.entries.size());
  const auto votes = [this](const raft::Configuration& members) {
    return raft::is_voter(members, options_.self);
  };
  const auto votes_alone = [&](const raft::Configuration& members) {
    return votes(members) && members.voters.size() == 1 && !members.joint();
  };
  // The log of a new member may end before the entry that has enabled the rights, and its node may
  // have shown more as another replica.
  const bool is_new =
      (!found.base.index && last <= LogIndex(1)) || !holds_for_members(found, votes);
  // No entry in the log of a sole voter can ever be replaced.
  const LogIndex committed = holds_for_members(found, votes_alone) ? last : noted;
  if (committed && committed <= last) {
    found.known_commit = std::max(found.known_commit, committed);
    replay_.until = std::max(found.commit(), found.snapshot.index);
  } else if (machine_->durable() && !is_new) {
    replay_.until = last;
    replay_.last_term = found.entries.empty() ? found.base.term : found.entries.back().term;
  }
}

// REQUIRES: no earlier start has applied an entry after this one.
void Group::limit_replay(LogIndex index) {
  replay_.until = replay_.until ? std::min(replay_.until, index) : index;
}

// Without waiting for a client, so that this member can go on with stale reads if it is cut off.
void Group::ask_for_replay_limit() {
  if (replay_.until || replay_.is_asking || world_.clock.now() < replay_.ask_again_at) return;
  if (!core_->leader() || core_->term_at(core_->commit()) != core_->term()) return;
  replay_.is_asking = true;
  replay_.ask_again_at = world_.clock.now() + options_.raft.heartbeat_interval;
  catch_up(/*from_here=*/false, [this](const Reply&) { replay_.is_asking = false; });
}

void Group::withhold_old_state(wire::Status& status) const {
  if (has_replayed()) return;
  status.clear_commit();
  status.clear_applied();
  status.clear_revision();
  if (!identity() || core_->in_doubt()) return;
  const std::string others = status.waits_for().empty() ? "" : status.waits_for() + ", and ";
  status.set_waits_for(others + "to replay its log, which ends at entry " +
                       std::to_string(core_->last_index().value) + " of term " +
                       std::to_string(core_->term_at(core_->last_index()).value));
}

}  // namespace plumbline::replica
