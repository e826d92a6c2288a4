#include "nodes/service/salvage/engines.h"

#include <cstddef>
#include <cstdint>
#include <memory>

#include "nodes/controller/namespaces/machine.h"
#include "nodes/controller/node.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/host/storage.h"
#include "nodes/partition/placement/shape.h"
#include "nodes/partition/state_store/stores.h"

namespace plumbline::salvage {
namespace {

constexpr std::size_t kVerifiedAtOnce = 1 << 20;

Status read_mvcc_tables(Yield& yield, World& world) {
  const auto engine =
      storage::Engine::open(yield, world, etcd::Node::kDirectory, {.group_of = mvcc::group_in});
  if (!engine) return engine.error();
  const auto all = (*engine)->snapshot(storage::ReadFrom::kDisk);
  world.workers.run(yield, [&] {
    const auto cursor = all->cursor();
    for (cursor->seek(""); cursor->valid();) cursor->next();
  });
  return all->status();
}

Status survey_mvcc(Yield& yield, World& world, Survey& survey) {
  if (Status whole = read_mvcc_tables(yield, world); !whole) return whole;
  etcd::DiskMachine machine(world, etcd::Node::kDirectory, {});
  if (Status opened = machine.open(yield); !opened) return opened;
  survey.groups.at(kMainGroup).applied = machine.durable();
  return {};
}

// Reading a capture verifies each page.
Status survey_controller(Yield& yield, World& world, Survey& survey) {
  namespaces::Machine machine(world, controller::Node::kDirectory, nullptr);
  if (Status opened = machine.open(yield); !opened) return opened;
  const auto pages = machine.capture(yield);
  if (!pages) return pages.error();
  for (std::uint64_t offset = 0; offset < (*pages)->bytes();) {
    const Result<Bytes> part = (*pages)->read(yield, offset, kVerifiedAtOnce);
    if (!part) return part.error();
    offset += part->size();
  }
  survey.groups.at(kMainGroup).applied = machine.durable();
  return {};
}

std::string label_of(const mkv::Shape& shape) {
  const std::string group = "group " + std::to_string(shape.group());
  return (shape.id() == 0 ? "vacant " + group
                          : "partition " + std::to_string(shape.id()) + ", " + group) +
         " (" + placement::describe(placement::range_of(shape)) + ")";
}

Status survey_parts(Yield& yield, World& world, Survey& survey, bool is_in_memory) {
  const auto store =
      is_in_memory ? state_store::make_memory_store(world) : state_store::make_engine_store(world);
  if (Status opened = store->open(yield); !opened) return opened;
  const auto view = store->view();
  const auto skip = [](const state_store::Page&) { return Status(); };
  if (Status whole = partition::for_pages(yield, *view, {"", "\xff"}, skip); !whole) return whole;
  for (auto& [id, group] : survey.groups) {
    const auto stored = view->get(yield, partition::record_key(id));
    if (!stored) return stored.error();
    const std::optional<Bytes>& bytes = *stored;
    if (!bytes) continue;
    mkv::Record record;
    if (!record.ParseFromString(*bytes) || record.version() != partition::kRecordVersion) {
      return Error{Errc::kInvalid,
                   "the state was written by another version of the program; use that version"};
    }
    group.applied = LogIndex(record.applied());
    group.name = label_of(record.state().shape());
  }
  return {};
}

// By the registry as a recovered store will have it.
Status find_lacking(Yield& yield, World& world, Survey& survey) {
  GroupSurvey& main = survey.groups.at(kMainGroup);
  main.name = "the registry of partitions";
  const replica::MakeMachine make = [] {
    return std::make_unique<partition::RegistryMachine>([] {});
  };
  log::SnapshotStore snapshots = snapshots_of(world, survey.owner, kMainGroup);
  LogIndex index = main.snapshot.index;
  const auto loaded =
      index ? replica::load_machine(yield, snapshots, {index, main.snapshot.term}, make)
            : std::shared_ptr<machine::Machine>(make());
  if (!loaded) return loaded.error();
  auto& machine = static_cast<partition::RegistryMachine&>(**loaded);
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

Status survey_engine(Yield& yield, World& world, Survey& survey) {
  const auto note = [&](const char* folder, const Status& read) {
    if (read || read.error().code != Errc::kCorrupt) return read;
    survey.damaged_engine = folder;
    survey.damages.push_back(without_advice(read.error()));
    return Status();
  };
  const std::string& kind = survey.owner.store;
  if (kind == "mvcc") return note(etcd::Node::kDirectory, survey_mvcc(yield, world, survey));
  if (kind == "controller")
    return note(controller::Node::kDirectory, survey_controller(yield, world, survey));
  if (kind != "partition") return {};
  const bool is_in_memory = world.disk.list(yield, state_store::kBackupFolder).ok();
  const Status read = note(is_in_memory ? state_store::kBackupFolder : state_store::kEngineFolder,
                           survey_parts(yield, world, survey, is_in_memory));
  return read ? find_lacking(yield, world, survey) : read;
}

log::SnapshotStore snapshots_of(World& world, const directory::Owner& owner, GroupId group) {
  return {world.disk, world.trace, replica::Group::snapshot_directory(group),
          log_options_of(owner).identity};
}

std::string without_advice(const Error& error) {
  return error.detail.substr(0, error.detail.find(';'));
}

}  // namespace plumbline::salvage
