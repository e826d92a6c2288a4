#include "nodes/controller/restore.h"

#include "nodes/controller/node.h"
#include "nodes/fiber/fiber.h"
#include "nodes/log/log.h"
#include "nodes/namespaces/backup.h"
#include "nodes/replica/recovery.h"
#include "nodes/storage/states.h"

namespace plumbline::controller {
namespace {

constexpr const char* kUnfinishedLog = "log-restoring";
// The database stands for this entry, which the log does not have. So each later member receives
// the database.
constexpr LogIndex kRestoredEntry{1};

Status write_first_log(Yield& yield, World& world, const replica::ReplicaOptions& options) {
  const auto opened = log::Log::open(yield, world.disk, world.trace, kUnfinishedLog, options.log,
                                     [](const log::Record&) {});
  if (!opened) return opened.error();
  raft::Configuration members;
  members.voters = {options.self};
  members.seats = {{options.self, world.self}};
  members.next_id = options.self.next();
  const raft::SnapshotMeta base{kRestoredEntry, Term(1), members, kRestoredEntry};
  // Members of the former store, which may still run, must not take this one for theirs.
  const replica::GroupOrigin origin{
      .identity = raft::GroupIdentity(world.random.bits(Key("controller.identity")) | 1)};
  log::Log& log = *opened->log;
  log.append(
      replica::record_of(options.group, raft::HardState{.term = base.term, .commit = base.index}));
  log.append(replica::record_of(options.group, base, /*keep_tail=*/false, origin));
  return log.flush(yield);
}

// The log has one file, so the store comes into being in one step.
Status move_first_log(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, kUnfinishedLog);
  if (!names) return names.error();
  PLUMB_ASSERT(names->size() == 1);
  const std::string name = "/" + names->front();
  Status done = disk.make_directory(yield, Node::kLogDirectory);
  if (done || done.error().code == Errc::kExists) done = disk.sync_directory(yield, "");
  if (done) done = disk.rename(yield, kUnfinishedLog + name, Node::kLogDirectory + name);
  if (done) done = disk.sync_directory(yield, Node::kLogDirectory);
  return done ? disk.remove(yield, kUnfinishedLog) : done;
}

}  // namespace

Result<Revision> restore_store(World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& backup) {
  Yield& yield = Yield::never();
  const auto found = world.disk.list(yield, Node::kLogDirectory);
  if (found && !found->empty()) {
    return Error{Errc::kInvalid,
                 "the data directory has a store already; name a new one with --data, or start "
                 "without --restore"};
  }
  if (!found && found.error().code != Errc::kNotFound) return found.error();
  const auto revision = namespaces::load_backup(world, Node::kDirectory, backup, kRestoredEntry);
  if (!revision) return revision.error();
  Status done = storage::remove_folder(yield, world.disk, kUnfinishedLog);
  if (done) done = write_first_log(yield, world, options);
  if (done) done = move_first_log(yield, world.disk);
  return done ? revision : done.error();
}

}  // namespace plumbline::controller
