#include "nodes/map/survey/survey.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/restored_revision.h"
#include "nodes/machine/memory_capture.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/snapshot_file.h"
#include "nodes/replica/state_machine.h"
#include "nodes/service/salvage/recover.h"

namespace plumbline::map {
namespace {

class RecoveredMap final : public replica::StateMachine {
 public:
  using StateMachine::StateMachine;

  void begin_at(Revision revision) {
    revision_ = revision;
    sessions_ = {};
  }
};

// Errors: kInvalid if the snapshot or a command is not of a map; those of the disk.
Result<RecoveredMap> replay_map(Yield& yield, log::SnapshotStore& snapshots,
                                const salvage::GroupSurvey& group) {
  LogIndex index = group.snapshot.index;
  Result<machine::MemoryState> saved = machine::MemoryState();
  if (index) {
    auto file = snapshots.read(yield, {index, group.snapshot.term});
    if (!file) return file.error();
    replica::SnapshotFile bytes(std::move(*file));
    saved = machine::load_state(yield, bytes);
    if (!saved) return bytes.failed().value_or(Error{Errc::kInvalid, saved.error().detail});
  }
  RecoveredMap map(std::move(*saved));
  for (const raft::Entry& entry : group.log.entries_after(index)) {
    index = index.next();
    if (entry.kind != raft::EntryKind::kCommand) continue;
    const std::optional<replica::Command> command = replica::decode_command(entry.payload.view());
    if (!command) return Errc::kInvalid;
    map.apply(index, *command);
  }
  return map;
}

Status save_map(Yield& yield, log::SnapshotStore& snapshots, const raft::SnapshotMeta& meta,
                RecoveredMap& map) {
  const auto state = machine::capture_of(map);
  if (Status made = snapshots.open(yield); !made) return made;
  if (Status removed = snapshots.remove_partial(yield); !removed) return removed;
  const auto file = snapshots.create(
      yield, {.id = {meta.index, meta.term},
              .meta = encode(replica::StoredMeta{meta.configuration, meta.index, map.digest()}),
              .bytes = state->bytes()});
  if (!file) return file.error();
  while ((*file)->bytes() < state->bytes()) {
    const Result<Bytes> chunk = state->read(yield, (*file)->bytes(), log::kSnapshotChunkBytes);
    if (!chunk) return chunk.error();
    if (Status written = (*file)->append(yield, *chunk); !written) return written;
  }
  return (*file)->finish(yield);
}

// As after a restore, the log goes on at the new revision too, because an index names a session.
Status renew_map(Yield& yield, World& world, salvage::Survey& survey) {
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  log::SnapshotStore snapshots = salvage::snapshots_of(world, survey, salvage::kMainGroup);
  Result<RecoveredMap> map = replay_map(yield, snapshots, group);
  // A program with a machine of its own has a directory like that of a map. It keeps its state.
  if (!map) return map.error().code == Errc::kInvalid ? Status() : map.error();
  // An entry makes at most one revision.
  const LogIndex last = std::max(group.end, group.reach());
  map->begin_at(restored_revision(Revision(last.value), world.clock.wall()));
  const LogIndex index(map->revision().value);
  const Term term = std::max(group.log.term_at(index), group.snapshot.term);
  group.snapshot = {index, term, salvage::members_after(group, survey.owner.node), index};
  return save_map(yield, snapshots, group.snapshot, *map);
}

}  // namespace

Status survey_map(Yield& /*yield*/, World& /*world*/, salvage::Survey& survey) {
  survey.renew_state = renew_map;
  return {};
}

}  // namespace plumbline::map
