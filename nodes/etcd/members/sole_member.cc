#include "nodes/etcd/members/sole_member.h"

#include "nodes/etcd/maintenance/first_command.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/fiber/fiber.h"
#include "nodes/log/log.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/alone.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/recovery.h"
#include "nodes/replica/replica.h"
#include "nodes/storage/states.h"

namespace plumbline::etcd {
namespace {

// Of the state that a start finds, whose log begins after `base`. Blocks the thread for the disk.
Result<Revision> read_stored_revision(World& world, LogIndex base) {
  Yield& yield = Yield::never();
  const Status resumed = storage::resume_take_over(yield, world.disk, Node::kDirectory, base);
  if (!resumed) return resumed.error();
  const auto engine =
      storage::Engine::open(yield, world, Node::kDirectory, {.group_of = mvcc::group_in});
  if (!engine) return engine.error();
  EngineBackend backend(**engine);
  const Revision revision = mvcc::Store(backend).revision();
  if (const Status read = (*engine)->status(); !read) return read.error();
  return revision;
}

}  // namespace

Result<bool> become_sole_member(World& world, const replica::ReplicaOptions& options) {
  Yield& yield = Yield::never();
  replica::GroupLog found(options.group);
  const auto opened =
      log::Log::open(yield, world.disk, world.trace, replica::Replica::kLogDirectory, options.log,
                     [&](const log::Record& record) { found.take(record); });
  Error lacks_entries{Errc::kInvalid,
                      "--force-new-cluster: the log of this member has lost entries; use another "
                      "member, or run `plumbd recover` on its data directory"};
  if (!opened) return opened.error().code == Errc::kCorrupt ? lacks_entries : opened.error();
  if (!opened->damages.empty() || found.hard_state().doubt) return lacks_entries;
  if (found.is_foreign()) {
    return Error{Errc::kInvalid,
                 "the log was written by another version of the program; start that version"};
  }
  const raft::Configuration before = found.configuration();
  const auto past = replica::read_member_file(yield, world.disk);
  if (!past) return past.error();
  const witness::Past own = past->value_or(witness::Past{.replica = options.self});
  if (own.stage != witness::Past::Stage::kMember) return lacks_entries;
  const raft::Configuration alone = replica::alone_after(before, own.replica, world.self);
  if (before.voters.empty()) return false;
  Result<Revision> stored = Errc::kCrashed;
  world.workers.run(yield, [&] { stored = read_stored_revision(world, found.base().index); });
  if (!stored) return stored.error();
  const raft::HardState state{
      .term = found.hard_state().term.next(), .voted_for = {}, .commit = found.hard_state().commit};
  raft::SnapshotMeta base = found.base();
  if (!base.index) base.configuration = before;
  replica::GroupOrigin origin = found.origin();
  origin.identity = raft::GroupIdentity(world.random.bits(Key("etcd.sole_member")) | 1);
  log::Log& log = *opened->log;
  log.append(replica::record_of(options.group, state));
  log.append(replica::record_of(options.group, base, /*keep_tail=*/true, origin));
  // In this order, a crash cannot leave a sole member without its new revision.
  const LogIndex next = found.last_index().next();
  const Blob command = first_command_after(world, *stored, found.entries());
  log.append(replica::record_of(options.group, next,
                                raft::Entry{state.term, raft::EntryKind::kCommand, command}));
  log.append(replica::record_of(
      options.group, next.next(),
      raft::Entry{state.term, raft::EntryKind::kConfiguration, raft::encode(alone)}));
  if (const Status flushed = log.flush(yield); !flushed) return flushed.error();
  return raft::members_of(before) != alone.voters;
}

}  // namespace plumbline::etcd
