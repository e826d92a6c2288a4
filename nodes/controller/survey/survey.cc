#include "nodes/controller/survey/survey.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "nodes/controller/namespaces/backup.h"
#include "nodes/controller/namespaces/machine.h"
#include "nodes/controller/node.h"
#include "nodes/replica/snapshot_file.h"
#include "nodes/storage/sqlite_store.h"
#include "nodes/storage/states.h"

namespace plumbline::controller {
namespace {

constexpr std::size_t kVerifiedAtOnce = 1 << 20;

// Reading a capture verifies each page.
Status read_namespaces(Yield& yield, World& world, salvage::Survey& survey) {
  namespaces::Machine machine(world, Node::kDirectory, nullptr);
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  if (Status resumed = machine.resume_loaded(yield, group.log.base.index); !resumed) return resumed;
  if (Status opened = machine.open(yield); !opened) return opened;
  const auto pages = machine.capture(yield);
  if (!pages) return pages.error();
  for (std::uint64_t offset = 0; offset < (*pages)->bytes();) {
    const Result<Bytes> part = (*pages)->read(yield, offset, kVerifiedAtOnce);
    if (!part) return part.error();
    offset += part->size();
  }
  group.applied = machine.durable();
  return {};
}

using OpenedStore = Result<std::shared_ptr<storage::SqliteStore>>;

// The database with the state after group.state().
OpenedStore open_newest(Yield& yield, World& world, const salvage::Survey& survey) {
  const salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  const Status resumed =
      storage::resume_take_over(yield, world.disk, Node::kDirectory, group.log.base.index);
  if (!resumed) return resumed.error();
  if (group.snapshot.index <= group.applied.value_or(LogIndex())) {
    OpenedStore opened = Errc::kCrashed;
    world.workers.run(yield, [&] { opened = storage::SqliteStore::open(world, Node::kDirectory); });
    return opened;
  }
  auto file = salvage::snapshots_of(world, survey, salvage::kMainGroup)
                  .read(yield, {group.snapshot.index, group.snapshot.term});
  if (!file) return file.error();
  replica::SnapshotFile bytes(std::move(*file));
  return storage::SqliteStore::load(yield, world, Node::kDirectory, bytes);
}

Status renew_namespaces(Yield& yield, World& world, salvage::Survey& survey) {
  const OpenedStore store = open_newest(yield, world, survey);
  if (!store) return store.error();
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  std::vector<Blob> commands;
  for (const raft::Entry& entry : group.log.entries_after(group.state()))
    commands.push_back(entry.kind == raft::EntryKind::kCommand ? entry.payload : Blob());
  group.applied = std::max(group.end, group.reach()).next();
  return namespaces::renew_database(yield, world, *store, std::move(commands), *group.applied);
}

}  // namespace

Status survey_controller(Yield& yield, World& world, salvage::Survey& survey) {
  survey.renew_state = renew_namespaces;
  return survey.note_damage(Node::kDirectory, read_namespaces(yield, world, survey));
}

}  // namespace plumbline::controller
