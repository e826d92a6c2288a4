#include "nodes/etcd/sole_member.h"

#include <algorithm>

#include "nodes/fiber/fiber.h"
#include "nodes/log/log.h"
#include "nodes/replica/recovery.h"
#include "nodes/replica/replica.h"

namespace plumbline::etcd {

Result<bool> become_sole_member(World& world, const replica::ReplicaOptions& options) {
  Yield& yield = Yield::never();
  replica::GroupLog found(options.group);
  const auto opened =
      log::Log::open(yield, world.disk, world.trace, replica::Replica::kLogDirectory, options.log,
                     [&](const log::Record& record) { found.take(record); });
  if (!opened) return opened.error();
  if (!opened->damages.empty() || found.hard_state().doubt || found.is_foreign()) {
    return Error{Errc::kInvalid,
                 "--force-new-cluster: the log of this member has lost entries, or is of another "
                 "version; use another member, or restore a snapshot"};
  }
  const raft::Configuration before = found.configuration();
  const raft::Configuration alone{.voters = {options.self},
                                  .seats = {{options.self, world.self}},
                                  .next_id = std::max(before.next_id, options.self.next())};
  if (before.voters.empty() || before == alone) return false;
  const raft::HardState state{
      .term = found.hard_state().term.next(), .voted_for = {}, .commit = found.hard_state().commit};
  raft::SnapshotMeta base = found.base();
  if (!base.index) base.configuration = before;
  replica::GroupOrigin origin = found.origin();
  origin.identity = raft::GroupIdentity(world.random.bits(Key("etcd.sole_member")) | 1);
  log::Log& log = *opened->log;
  log.append(replica::record_of(options.group, state));
  log.append(replica::record_of(options.group, base, /*keep_tail=*/true, origin));
  log.append(replica::record_of(
      options.group, found.last_index().next(),
      raft::Entry{state.term, raft::EntryKind::kConfiguration, raft::encode(alone)}));
  if (const Status flushed = log.flush(yield); !flushed) return flushed.error();
  return true;
}

}  // namespace plumbline::etcd
