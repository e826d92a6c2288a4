#include "nodes/replica/replay.h"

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

Replay::Replay(Group& group, World& world, NodeLog& log)
    : group_(group), world_(world), log_(log), options_(group.options()) {}

const raft::Raft& Replay::core() const { return *group_.core(); }

bool Replay::note_stop() {
  if (stops_at_) return has_noted_stop_;
  if (!log_.is_on_disk() || !group_.has_replayed() || group_.applied() > core().commit())
    return true;
  stops_at_ = core().commit();
  const std::string path = Group::snapshot_directory(options_.group) + "/" +
                           stop_note_for(core().commit(), core().term_at(core().commit()));
  world_.tasks.spawn("note stop", [this, path](Yield& yield) {
    static_cast<void>(world_.disk.open(yield, path, OpenMode::kCreate));
    has_noted_stop_ = true;
  });
  return false;
}

// A note holds for one start. Snapshots::open() follows, and makes its removal durable.
Status Replay::take_stop_note(Yield& yield, const GroupLog& found) {
  const std::string directory = Group::snapshot_directory(options_.group);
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
    until_ = std::max(until_, entry_named_by(name, found));
  }
  return {};
}

void Replay::plan(raft::Raft::Recovered& found) {
  const LogIndex noted = std::exchange(until_, {});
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
    until_ = std::max(found.commit(), found.snapshot.index);
  } else if (group_.machine()->durable() && !is_new) {
    until_ = last;
    last_term_ = found.entries.empty() ? found.base.term : found.entries.back().term;
  }
}

void Replay::note_applied(LogIndex index, Term term) {
  if (last_term_ && term > last_term_) limit(index);
}

void Replay::limit(LogIndex index) { until_ = until_ ? std::min(until_, index) : index; }

// Without waiting for a client, so that this member can go on with stale reads if it is cut off.
void Replay::ask_for_limit() {
  if (until_ || is_asking_ || world_.clock.now() < ask_again_at_) return;
  if (!core().leader() || core().term_at(core().commit()) != core().term()) return;
  is_asking_ = true;
  ask_again_at_ = world_.clock.now() + options_.raft.heartbeat_interval;
  group_.catch_up(/*from_here=*/false, [this](const Reply&) { is_asking_ = false; });
}

}  // namespace plumbline::replica
