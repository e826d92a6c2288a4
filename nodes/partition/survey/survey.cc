#include "nodes/partition/survey/survey.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "nodes/partition/host/batch.h"
#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/host/storage.h"
#include "nodes/partition/pipeline/renewal.h"
#include "nodes/partition/placement/shape.h"
#include "nodes/partition/state_store/stores.h"
#include "nodes/replica/recovery.h"
#include "nodes/world/exists.h"

namespace plumbline::partition {
namespace {

std::string label_of(const mkv::Shape& shape) {
  const std::string group = "group " + std::to_string(shape.group());
  return (shape.id() == 0 ? "vacant " + group
                          : "partition " + std::to_string(shape.id()) + ", " + group) +
         " (" + placement::describe(placement::range_of(shape)) + ")";
}

// What the groups of a node have given to clients.
struct Etags {
  void note(const mkv::GroupState& state) {
    if (state.timestamp() > newest.timestamp()) newest = state;
    may_expire = may_expire || state.has_expiry() || !state.ledger().prepared().empty();
  }
  void note(const mkv::Command& command) {
    newest.set_timestamp(std::max({newest.timestamp(), command.time(), command.txn().etag()}));
    for (const mkv::Operation& one : command.operations())
      may_expire = may_expire || one.ttl_seconds() != 0;
  }

  mkv::GroupState newest;
  bool may_expire = false;
};

void plan_renewals(World& world, salvage::Survey& survey, Etags etags) {
  for (const auto& [id, group] : survey.groups) {
    for (const raft::Entry& entry : group.log.entries_after(group.state())) {
      if (entry.kind != raft::EntryKind::kCommand) continue;
      if (const auto command = decode_command(entry.payload.view())) etags.note(*command);
    }
  }
  const auto time = static_cast<std::uint64_t>(
      std::max<std::int64_t>(0, world.clock.wall().ns / microseconds(1).ns));
  std::uint64_t first = pipeline::first_timestamp(time);
  // Rows expire by the timestamps, so a long jump would delete them hours before their time.
  if (!etags.may_expire) first = pipeline::timestamp_beyond(etags.newest, time).value_or(first);
  const Blob renewal(pipeline::make_renewal(time, first).SerializeAsString());
  for (auto& [id, group] : survey.groups) {
    if (id != salvage::kMainGroup) group.first_command = renewal;
  }
}

Status survey_parts(Yield& yield, World& world, salvage::Survey& survey, bool is_in_memory,
                    Etags& etags) {
  const auto store =
      is_in_memory ? state_store::make_memory_store(world) : state_store::make_engine_store(world);
  if (Status opened = store->open(yield); !opened) return opened;
  const auto view = store->view();
  const auto skip = [](const state_store::Page&) { return Status(); };
  if (Status whole = for_pages(yield, *view, {"", "\xff"}, skip); !whole) return whole;
  for (auto& [id, group] : survey.groups) {
    const auto stored = view->get(yield, record_key(id));
    if (!stored) return stored.error();
    const std::optional<Bytes>& bytes = *stored;
    if (!bytes) continue;
    mkv::Record record;
    if (!record.ParseFromString(*bytes) || record.version() != kRecordVersion) {
      return Error{Errc::kInvalid,
                   "the state was written by another version of the program; use that version"};
    }
    group.applied = LogIndex(record.applied());
    group.name = label_of(record.state().shape());
    etags.note(record.state());
  }
  // As at a start: a received snapshot counts if the log begins after it.
  return for_pages(yield, *view, span_of_space(kLoadedSpace), [&](const state_store::Page& page) {
    for (const auto& [key, bytes] : page) {
      mkv::Record record;
      if (!record.ParseFromString(bytes)) continue;
      etags.note(record.state());
      const auto group = survey.groups.find(GroupId(record.state().shape().group()));
      const LogIndex index(record.applied());
      if (group != survey.groups.end() && group->second.log.base.index == index)
        group->second.applied = std::max(group->second.state(), index);
    }
    return Status();
  });
}

// By the registry as a recovered store will have it.
Status find_lacking(Yield& yield, World& world, salvage::Survey& survey) {
  salvage::GroupSurvey& main = survey.groups.at(salvage::kMainGroup);
  main.name = "the registry of partitions";
  const replica::MakeMachine make = [] { return std::make_unique<RegistryMachine>([] {}); };
  log::SnapshotStore snapshots = salvage::snapshots_of(world, survey, salvage::kMainGroup);
  LogIndex index = main.snapshot.index;
  const auto loaded =
      index ? replica::load_machine(yield, snapshots, {index, main.snapshot.term}, make)
            : std::shared_ptr<machine::Machine>(make());
  if (!loaded) return loaded.error();
  auto& machine = static_cast<RegistryMachine&>(**loaded);
  for (const raft::Entry& entry : main.log.entries_after(index)) {
    index = index.next();
    if (entry.kind != raft::EntryKind::kCommand) continue;
    if (const auto done = machine.apply(yield, index, entry.payload.view()); !done)
      return done.error();
  }
  for (const auto& [start, one] : machine.registry().placements()) {
    const auto own = survey.groups.find(GroupId(one.shape().group()));
    if (own != survey.groups.end()) own->second.name = label_of(one.shape());
    if (own == survey.groups.end() || !own->second.reach() || !own->second.replica ||
        machine.registry().has_ended(own->first, own->second.replica)) {
      survey.lacking.push_back(label_of(one.shape()));
    }
  }
  for (auto& [id, group] : survey.groups) {
    if (group.name.empty()) group.name = "group " + std::to_string(id.value);
  }
  return {};
}

}  // namespace

Status survey_partitions(Yield& yield, World& world, salvage::Survey& survey) {
  const Result<bool> has_backup = folder_exists(yield, world.disk, state_store::kBackupFolder);
  if (!has_backup) return has_backup.error();
  const bool is_in_memory = *has_backup;
  Etags etags;
  const Status read =
      survey.note_damage(is_in_memory ? state_store::kBackupFolder : state_store::kEngineFolder,
                         survey_parts(yield, world, survey, is_in_memory, etags));
  plan_renewals(world, survey, std::move(etags));
  return read ? find_lacking(yield, world, survey) : read;
}

}  // namespace plumbline::partition
