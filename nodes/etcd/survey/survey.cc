#include "nodes/etcd/survey/survey.h"

#include "nodes/etcd/maintenance/first_command.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/disk_machine.h"

namespace plumbline::etcd {
namespace {

Status read_mvcc_tables(Yield& yield, World& world) {
  const auto engine =
      storage::Engine::open(yield, world, Node::kDirectory, {.group_of = mvcc::group_in});
  if (!engine) return engine.error();
  const auto all = (*engine)->snapshot(storage::ReadFrom::kDisk);
  world.workers.run(yield, [&] {
    const auto cursor = all->cursor();
    for (cursor->seek(""); cursor->valid();) cursor->next();
  });
  return all->status();
}

Status read_mvcc(Yield& yield, World& world, salvage::Survey& survey, Revision& revision) {
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  DiskMachine machine(world, Node::kDirectory, {});
  if (Status resumed = machine.resume_loaded(yield, group.log.base.index); !resumed) return resumed;
  if (Status whole = read_mvcc_tables(yield, world); !whole) return whole;
  if (Status opened = machine.open(yield); !opened) return opened;
  group.applied = machine.durable();
  revision = machine.revision();
  return {};
}

}  // namespace

Status survey_mvcc(Yield& yield, World& world, salvage::Survey& survey) {
  Revision stored;
  const Status read = read_mvcc(yield, world, survey, stored);
  salvage::GroupSurvey& group = survey.groups.at(salvage::kMainGroup);
  group.first_command = first_command_after(world, stored, group.log.entries_after(group.state()));
  return survey.note_damage(Node::kDirectory, read);
}

}  // namespace plumbline::etcd
