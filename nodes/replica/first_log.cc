#include "nodes/replica/first_log.h"

#include <algorithm>
#include <string>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/log/log.h"
#include "nodes/log/snapshot_store.h"
#include "nodes/replica/recovery.h"
#include "nodes/replica/replica.h"
#include "nodes/replica/snapshot_meta.h"
#include "nodes/world/exists.h"

namespace plumbline::replica {
namespace {

constexpr const char* kUnfinishedLog = "log-restoring";

Status remove_unfinished_log(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, kUnfinishedLog);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : names.error();
  for (const std::string& name : *names) {
    if (Status done = disk.remove(yield, kUnfinishedLog + ("/" + name)); !done) return done;
  }
  return disk.remove(yield, kUnfinishedLog);
}

raft::Configuration configuration_of(std::vector<Member> members) {
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.replica < b.replica; });
  raft::Configuration configuration;
  for (const Member& member : members) {
    configuration.voters.push_back(member.replica);
    configuration.seats.push_back({member.replica, member.node});
    configuration.next_id = member.replica.next();
  }
  return configuration;
}

// The log looks as if each member had led a term of its own, and had stored its command without
// sending it. So entries with equal terms are equal, and the first election chooses one of them.
void append_restored(log::Log& log, const ReplicaOptions& options, const FirstLog& first) {
  const raft::SnapshotMeta base{first.applied, Term(1), configuration_of(options.members),
                                first.applied};
  const Term last_term(1 + (first.command ? options.members.size() : 0));
  log.append(record_of(options.group, raft::HardState{.term = last_term, .commit = base.index}));
  log.append(record_of(options.group, base, /*keep_tail=*/false, {.identity = first.identity}));
  if (first.command) {
    const raft::Voters& voters = base.configuration.voters;
    const auto rank = std::find(voters.begin(), voters.end(), options.self) - voters.begin();
    const Term own(last_term.value - static_cast<std::uint64_t>(rank));
    log.append(record_of(options.group, base.index.next(),
                         raft::Entry{own, raft::EntryKind::kCommand, *first.command}));
  }
}

// The log has the entries that a first leader would have committed.
void append_empty(log::Log& log, const ReplicaOptions& options) {
  const raft::Configuration members = configuration_of(options.members);
  raft::Entry identity = raft::make_identity_entry(options.raft.new_identity);
  identity.term = Term(1);
  log.append(record_of(options.group, {{}, {}, members, {}}, /*keep_tail=*/false,
                       {.identity = options.raft.new_identity}));
  log.append(record_of(options.group, LogIndex(1), raft::Raft::bootstrap(members).entries.front()));
  log.append(record_of(options.group, LogIndex(2), identity));
  log.append(record_of(options.group, raft::HardState{.term = Term(1), .commit = LogIndex(2)}));
}

// The log has one segment, so the store comes into being in one step.
Status move_unfinished_log(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, kUnfinishedLog);
  if (!names) return names.error();
  const auto is_segment = [](const std::string& one) { return one.ends_with(log::kSegmentSuffix); };
  PLUMB_ASSERT(std::count_if(names->begin(), names->end(), is_segment) == 1);
  const std::string name = "/" + names->front();
  Status done = disk.make_directory(yield, Replica::kLogDirectory);
  if (done || done.error().code == Errc::kExists) done = disk.sync_directory(yield, "");
  if (done) done = disk.rename(yield, kUnfinishedLog + name, Replica::kLogDirectory + name);
  if (done) done = disk.sync_directory(yield, Replica::kLogDirectory);
  return done ? remove_unfinished_log(yield, disk) : done;
}

Status write_log_at_once(World& world, const log::Options& options, const auto& append) {
  Yield& yield = Yield::never();
  if (Status removed = remove_unfinished_log(yield, world.disk); !removed) return removed;
  auto opened = log::Log::open(yield, world.disk, world.trace, kUnfinishedLog, options,
                               [](const log::Record&) {});
  if (!opened) return opened.error();
  append(*opened->log);
  const Status flushed = opened->log->flush(yield);
  opened->log.reset();
  return flushed ? move_unfinished_log(yield, world.disk) : flushed;
}

log::SnapshotStore snapshots_of(World& world, const ReplicaOptions& options) {
  return {world.disk, world.trace, Group::snapshot_directory(options.group), options.log.identity};
}

Status write_first_snapshot(Yield& yield, log::SnapshotStore snapshots,
                            const log::SnapshotHeader& header, machine::Snapshot& state) {
  const auto file = snapshots.create(yield, header);
  if (!file) return file.error();
  while ((*file)->bytes() < header.bytes) {
    const Result<Bytes> chunk = state.read(yield, (*file)->bytes(), log::kSnapshotChunkBytes);
    if (!chunk) return chunk.error();
    if (Status written = (*file)->append(yield, *chunk); !written) return written;
  }
  return (*file)->finish(yield);
}

}  // namespace

Status check_has_no_log(Disk& disk) {
  const auto found = disk.list(Yield::never(), Replica::kLogDirectory);
  if (!found) return found.error().code == Errc::kNotFound ? Status() : found.error();
  if (found->empty()) return {};
  return Error{Errc::kInvalid,
               "the data directory has a store already; name a new one with --data, or start "
               "without --restore"};
}

Status write_first_log(World& world, const ReplicaOptions& options, const FirstLog& first) {
  return write_log_at_once(world, options.log,
                           [&](log::Log& log) { append_restored(log, options, first); });
}

Status write_empty_log(World& world, const ReplicaOptions& options) {
  PLUMB_ASSERT(is_final(options.raft.new_identity));
  return write_log_at_once(world, options.log, [&](log::Log& log) { append_empty(log, options); });
}

Status check_state_fits(Disk& disk, std::uint64_t bytes) {
  const std::uint64_t free = disk.free_bytes(Yield::never());
  if (bytes <= free) return {};
  return Error{Errc::kNoSpace,
               "the restored data needs " + std::to_string(bytes) + " bytes, and the volume has " +
                   std::to_string(free) + " free; name a directory on a larger one with --data",
               /*by_system=*/true};
}

// A folder of snapshots without a log stops a node: see check_log_exists().
Result<raft::GroupIdentity> begin_restore(World& world, const ReplicaOptions& options) {
  Yield& yield = Yield::never();
  if (const Status is_new = check_has_no_log(world.disk); !is_new) return is_new.error();
  const Result<bool> is_used =
      folder_exists(yield, world.disk, Group::snapshot_directory(options.group));
  if (!is_used) return is_used.error();
  if (*is_used) {
    return Error{
        Errc::kInvalid,
        "the data directory has files of another store, or of an interrupted restore; name "
        "an empty one with --data"};
  }
  if (const Status made = snapshots_of(world, options).open(yield); !made) return made.error();
  return new_identity_or(options,
                         raft::GroupIdentity(world.random.bits(Key("restore.identity")) | 1));
}

Status end_restore(World& world, const ReplicaOptions& options, const FirstLog& first,
                   machine::Snapshot& state) {
  ReplicaOptions alone = options;
  alone.members = {{options.self, world.self}};
  const log::SnapshotHeader header{
      .id = {first.applied, Term(1)},
      .meta = encode(StoredMeta{configuration_of(alone.members), first.applied}),
      .bytes = state.bytes()};
  Status written = write_first_snapshot(Yield::never(), snapshots_of(world, alone), header, state);
  return written ? write_first_log(world, alone, first) : written;
}

}  // namespace plumbline::replica
