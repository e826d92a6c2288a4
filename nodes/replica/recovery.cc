// From what is on a disk to what a core goes on from.
//
// A snapshot is of use when the log continues it: when the log's base is not behind it, and the log
// holds its last entry. The newest of those is loaded. When there is none:
// - a snapshot that reaches beyond the log is one that was received whole just before the end: the
//   log begins anew behind it, as the core would have had it;
// - one that holds another entry than the log at its place was made, or received, before the batch
//   was synced that replaces the log's tail. A snapshot holds committed entries only, so that the
//   log's own entry and all behind it never will be: the log begins anew as well. As long as the
//   log can do without it, it is left alone, for the log is what the core went by;
// - without that, entries between the beginning and the log's base are nowhere on this disk. To go
//   on with an older snapshot would leave a gap (SN-12). The replica has lost what it acknowledged:
//   it begins with nothing, in doubt, and a leader sends it a snapshot.

#include "nodes/replica/recovery.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/replica/snapshot_file.h"

namespace plumbline::replica {
namespace {

bool continues(const GroupLog& log, const log::SnapshotHeader& snapshot) {
  return log.term_at(snapshot.id.index) == snapshot.id.term;
}

void doubt(RecoveredGroup& group, LogIndex until, const std::string& why) {
  raft::HardState& state = group.core.hard_state;
  state.doubt.until = std::max({state.doubt.until, until, LogIndex(1)});
  state.doubt.term = std::max(state.doubt.term, state.term);
  group.write_hard_state = true;
  group.doubt += (group.doubt.empty() ? "" : "; ") + why;
}

void begin_behind(RecoveredGroup& group, const raft::SnapshotMeta& meta) {
  raft::HardState& state = group.core.hard_state;
  if (meta.term > state.term) state = {.term = meta.term, .voted_for = {}, .doubt = state.doubt};
  if (state.doubt) state.doubt.term = std::max(state.doubt.term, meta.term);
  state.commit = meta.index;
  group.core.base = meta;
  group.core.entries.clear();
  group.write_hard_state = true;
  group.restart_log = true;
}

// What passes its checksums and cannot be understood was not damaged, but written like that.
// But a machine also writes files while it loads, and their errors say nothing of the snapshot.
Error failure_to_load(const Error& error) {
  if (error.code == Errc::kNoSpace || error.code == Errc::kIo || error.code == Errc::kCrashed)
    return error;
  return {Errc::kInvalid, error.detail};
}

}  // namespace

void GroupLog::take(const log::Record& record) {
  if (record.group != group_) return;
  found_ = true;
  switch (record.kind) {
    case log::RecordKind::kHardState:
      hard_state_ = {.term = record.term,
                     .voted_for = record.voted_for,
                     .commit = record.commit,
                     .doubt = {record.doubt_until, record.doubt_term}};
      replica_ = record.replica;
      ended_ = record.ended;
      return;
    case log::RecordKind::kBase: {
      const auto base = decode_stored_base(record.payload.view());
      if (!base) {
        foreign_ = true;
        return;
      }
      origin_ = base->origin;
      // At index 0 it only has the origin of a log that begins with entry 1.
      if (!record.index) return;
      base_ = {record.index, record.term, base->configuration, base->configuration_index};
      return;
    }
    case log::RecordKind::kEntry:
      entries_.push_back(
          {record.term, static_cast<raft::EntryKind>(record.entry_kind), record.payload});
      return;
  }
}

bool GroupLog::is_torn_beginning() const {
  const raft::HardState& state = hard_state_;
  return entries_.empty() && !base_.index && state.term <= Term(1) && !state.voted_for &&
         !state.doubt;
}

raft::Configuration GroupLog::configuration() const {
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
    if (entry->kind != raft::EntryKind::kConfiguration) continue;
    return raft::decode_configuration(entry->payload.view()).value_or(base_.configuration);
  }
  return base_.configuration;
}

std::optional<Term> GroupLog::term_at(LogIndex index) const {
  if (index == base_.index) return base_.term;
  if (index < base_.index || index > last_index()) return std::nullopt;
  return entries_[index.value - base_.index.value - 1].term;
}

std::vector<log::Damage> damages_of(GroupId group, const std::vector<log::Damage>& all) {
  std::vector<log::Damage> own;
  std::copy_if(all.begin(), all.end(), std::back_inserter(own),
               [group](const log::Damage& damage) { return damage.group == group; });
  return own;
}

std::optional<raft::SnapshotMeta> meta_of(const log::SnapshotHeader& header) {
  const auto stored = decode_stored_meta(header.meta.view());
  if (!stored) return std::nullopt;
  return raft::SnapshotMeta{header.id.index, header.id.term, stored->configuration,
                            stored->configuration_index};
}

RecoveredGroup recover_group(const GroupLog& log, const std::vector<log::Damage>& damages,
                             const std::vector<log::SnapshotHeader>& snapshots) {
  RecoveredGroup group;
  group.core = {.hard_state = log.hard_state(), .base = log.base(), .entries = log.entries()};
  for (const log::Damage& damage : damages) doubt(group, damage.until, damage.where);
  for (const log::SnapshotHeader& snapshot : snapshots) {
    const auto meta = meta_of(snapshot);
    const bool beyond = snapshot.id.index > log.last_index();
    if (!meta || (!beyond && !continues(log, snapshot))) continue;
    if (beyond) begin_behind(group, *meta);
    group.core.snapshot = *meta;
    group.load = snapshot.id;
    return group;
  }
  if (!log.base().index) return group;
  // The log continues none of them: one that lies behind its base replaces its tail.
  for (const log::SnapshotHeader& snapshot : snapshots) {
    const auto meta = meta_of(snapshot);
    if (!meta || snapshot.id.index <= log.base().index) continue;
    begin_behind(group, *meta);
    group.core.snapshot = group.core.base;
    group.load = snapshot.id;
    return group;
  }
  doubt(group, log.last_index(),
        "no readable snapshot has the entries before entry " +
            std::to_string(log.base().index.value + 1));
  group.core.hard_state.commit = LogIndex();
  group.core.base = {};
  group.core.entries.clear();
  group.restart_log = true;
  return group;
}

log::Record record_of(GroupId group, const raft::HardState& state) {
  return {.group = group,
          .kind = log::RecordKind::kHardState,
          .term = state.term,
          .voted_for = state.voted_for,
          .commit = state.commit,
          .doubt_until = state.doubt.until,
          .doubt_term = state.doubt.term};
}

log::Record record_of(GroupId group, const raft::SnapshotMeta& base, bool keep_tail,
                      const GroupOrigin& origin) {
  return {.group = group,
          .kind = log::RecordKind::kBase,
          .term = base.term,
          .index = base.index,
          .keep_tail = keep_tail,
          .payload = encode(StoredBase{.configuration = base.configuration,
                                       .configuration_index = base.configuration_index,
                                       .origin = origin})};
}

log::Record record_of(GroupId group, LogIndex index, const raft::Entry& entry) {
  return {.group = group,
          .kind = log::RecordKind::kEntry,
          .term = entry.term,
          .index = index,
          .entry_kind = static_cast<std::uint8_t>(entry.kind),
          .payload = entry.payload};
}

Result<std::shared_ptr<machine::Machine>> load_machine(Yield& yield, log::SnapshotStore& store,
                                                       log::SnapshotId id,
                                                       const MakeMachine& make) {
  auto file = store.read(yield, id);
  if (!file) return file.error();
  const auto meta = decode_stored_meta((*file)->header().meta.view());
  const std::string name = "the snapshot at entry " + std::to_string(id.index.value);
  if (!meta) return Error{Errc::kInvalid, name + " has no valid configuration"};
  SnapshotFile state(std::move(*file));
  auto machine = load_state(yield, state, id.index, meta->digest, make);
  if (state.failed()) return *state.failed();
  if (!machine) return machine;
  if (const Status end = state.check_end(yield); !end) return end.error();
  return machine;
}

Result<std::shared_ptr<machine::Machine>> load_state(Yield& yield, machine::Snapshot& state,
                                                     LogIndex index, std::uint64_t digest,
                                                     const MakeMachine& make) {
  std::shared_ptr<machine::Machine> machine = make();
  const Status loaded = machine->load(yield, index, state);
  if (!loaded) return failure_to_load(loaded.error());
  if (machine->digest() == digest) return machine;
  return Error{Errc::kInvalid, "the snapshot at entry " + std::to_string(index.value) +
                                   " has digest " + hex16(digest) + ", but its state has digest " +
                                   hex16(machine->digest())};
}

// For a machine whose own files hold all that the log no longer does: they are as good as a
// snapshot at the log's base. The core is told of a later one as soon as that is taken.
static RecoveredGroup continue_machine(const GroupLog& log, const std::vector<log::Damage>& damages,
                                       LogIndex reached) {
  const raft::SnapshotMeta& base = log.base();
  std::vector<log::SnapshotHeader> own;
  if (base.index) {
    own.push_back({.id = {base.index, base.term}, .meta = record_of({}, base, true).payload});
  }
  RecoveredGroup group = recover_group(log, damages, own);
  group.load.reset();
  // Applied entries are committed. But a damaged log may hold others in their places.
  if (damages.empty()) group.core.known_commit = std::min(reached, log.last_index());
  return group;
}

Result<OpenedGroup> open_group(Yield& yield, log::SnapshotStore& store, const GroupLog& log,
                               const std::vector<log::Damage>& damages,
                               std::shared_ptr<machine::Machine> own, const MakeMachine& make) {
  const LogIndex reached = own->durable().value_or(LogIndex());
  if (reached && reached >= log.base().index) {
    return OpenedGroup{continue_machine(log, damages, reached), std::move(own), reached};
  }
  auto list = store.list(yield);
  if (!list) return list.error();
  std::vector<log::SnapshotHeader>& snapshots = list->readable;
  for (;;) {
    RecoveredGroup group = recover_group(log, damages, snapshots);
    if (!group.load) return OpenedGroup{std::move(group), std::move(own), reached};
    const log::SnapshotId id = *group.load;
    auto machine = load_machine(yield, store, id, make);
    if (machine) return OpenedGroup{std::move(group), std::move(*machine), id.index};
    if (machine.error().code != Errc::kCorrupt) return machine.error();
    std::erase_if(snapshots, [&](const log::SnapshotHeader& one) { return one.id == id; });
  }
}

}  // namespace plumbline::replica
