#include "nodes/controller/restore.h"

#include "nodes/controller/namespaces/backup.h"
#include "nodes/controller/node.h"
#include "nodes/replica/first_log.h"

namespace plumbline::controller {

Result<Revision> restore_store(World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& backup) {
  if (const Status is_new = replica::check_has_no_log(world.disk); !is_new) return is_new.error();
  if (const Status fits = replica::check_state_fits(world.disk, backup.bytes()); !fits)
    return fits.error();
  const replica::FirstLog first{
      .applied = LogIndex(1),
      .identity = replica::new_identity_or(
          options, raft::GroupIdentity(world.random.bits(Key("controller.identity")) | 1))};
  const auto revision = namespaces::load_backup(world, Node::kDirectory, backup, first.applied);
  if (!revision) return revision.error();
  replica::ReplicaOptions alone = options;
  alone.members = {{options.self, world.self}};
  const Status done = replica::write_first_log(world, alone, first);
  return done ? revision : done.error();
}

}  // namespace plumbline::controller
