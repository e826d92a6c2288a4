#include "nodes/etcd/maintenance/backup.h"

#include <nettle/sha2.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/kinship.h"

namespace plumbline::etcd {
namespace {

// etcdctl takes a file as complete if it has 32 bytes more than a multiple of this.
constexpr std::uint64_t kBackupBlockBytes = 512;
constexpr std::size_t kBackupPieceBytes = 256 << 10;
constexpr BytesView kMemberRecords = "m";

class BackupHash {
 public:
  static constexpr std::size_t kBytes = SHA256_DIGEST_SIZE;

  BackupHash() { sha256_init(&state_); }
  void add(BytesView bytes) {
    sha256_update(&state_, bytes.size(), reinterpret_cast<const std::uint8_t*>(bytes.data()));
  }
  Bytes finish() {
    Bytes digest(kBytes, '\0');
    sha256_digest(&state_, kBytes, reinterpret_cast<std::uint8_t*>(digest.data()));
    return digest;
  }

 private:
  sha256_ctx state_{};
};

bool send_blob(Yield& yield, http2::Call& call, Bytes blob, std::uint64_t remaining) {
  etcdserverpb::SnapshotResponse response;
  response.set_remaining_bytes(remaining);
  response.set_blob(std::move(blob));
  return call.write(yield, response.SerializeAsString());
}

// Returns the hash at the end of the file, if it is that of all bytes before it.
Result<Bytes> checked_hash_of(machine::Snapshot& backup) {
  if (backup.bytes() % kBackupBlockBytes != BackupHash::kBytes) {
    return Error{Errc::kInvalid, "a file of " + std::to_string(backup.bytes()) +
                                     " bytes is no complete snapshot; save it again with "
                                     "`etcdctl snapshot save`"};
  }
  const std::uint64_t end = backup.bytes() - BackupHash::kBytes;
  BackupHash hash;
  Bytes stated;
  for (std::uint64_t at = 0; at < backup.bytes();) {
    const std::uint64_t left = (at < end ? end : backup.bytes()) - at;
    const auto piece =
        backup.read(Yield::never(), at, std::min<std::uint64_t>(left, kBackupPieceBytes));
    if (!piece) return piece.error();
    if (at < end) {
      hash.add(*piece);
    } else {
      stated += *piece;
    }
    at += piece->size();
  }
  if (hash.finish() == stated) return stated;
  return Error{Errc::kInvalid,
               "its SHA-256 differs, so it has changed since it was saved; use another copy"};
}

void erase_records(storage::Engine& engine, BytesView prefix) {
  std::vector<Bytes> keys;
  const std::unique_ptr<storage::Cursor> at = engine.cursor();
  for (at->seek(prefix); at->valid() && at->key().starts_with(prefix); at->next()) {
    keys.emplace_back(at->key());
  }
  for (const Bytes& key : keys) engine.erase(key);
}

struct LoadedBackup {
  LogIndex applied;
  Revision revision;
};

// Blocks the thread. Until the last step, a start does not find the new records.
Result<LoadedBackup> load_records(World& world, storage::EngineOptions options,
                                  machine::Snapshot& backup, Revision first) {
  Yield& yield = Yield::never();
  options.group_of = mvcc::group_in;
  const auto loaded = storage::Engine::load(yield, world, Node::kDirectory, backup, options);
  if (!loaded) return loaded.error();
  storage::Engine& engine = **loaded;
  const std::optional<LogIndex> applied = DiskMachine::applied_in(engine);
  if (!applied || !*applied) return Error{Errc::kCorrupt, "it has no MVCC store", true};
  EngineBackend backend(engine);
  mvcc::Store store(backend);
  const Revision revision = store.revision();
  if (revision >= first) {
    return Error{Errc::kInvalid, "its revision " + std::to_string(revision.value) +
                                     " is later than the clock of this machine; set the clock"};
  }
  // Holders may have renewed their leases since the backup.
  for (const auto& [lease, left] : store.checkpoints()) store.set_checkpoint(lease, 0);
  erase_records(engine, kMemberRecords);
  erase_records(engine, Alarms::kRecords);
  Status done = engine.status();
  if (done) done = engine.commit(yield);
  if (done) done = engine.flush(yield);
  if (done) done = engine.take_over(yield);
  if (!done) return done.error();
  return LoadedBackup{*applied, revision};
}

}  // namespace

Status send_backup(Yield& yield, World& world, machine::Snapshot& checkpoint, http2::Call& call) {
  const std::uint64_t padding = (0 - checkpoint.bytes()) % kBackupBlockBytes;
  const std::uint64_t bytes = checkpoint.bytes() + padding;
  BackupHash hash;
  for (std::uint64_t sent = 0; sent < bytes;) {
    marks::may_stall(yield, "etcd.backup_piece");
    const std::size_t most = marks::unusual("etcd.short_backup_piece") ? 1000 : kBackupPieceBytes;
    Result<Bytes> piece = Errc::kCrashed;
    world.workers.run(yield, [&] {
      piece = checkpoint.read(Yield::never(), sent, most);
      if (!piece) return;
      if (sent + piece->size() == checkpoint.bytes()) piece->append(padding, '\0');
      hash.add(*piece);
    });
    if (!piece) return piece.error();
    sent += piece->size();
    if (!send_blob(yield, call, std::move(*piece), bytes - sent)) return {};
  }
  send_blob(yield, call, hash.finish(), 0);
  return {};
}

// Clients may have seen revisions that the backup lacks. No store makes a million revisions in a
// second, so the microseconds since 1970 are later than all of them.
Result<Revision> restore_store(World& world, const replica::ReplicaOptions& replica,
                               const Options& options, machine::Snapshot& backup) {
  PLUMB_ASSERT(options.engine && !replica.join);
  if (const Status is_new = replica::check_has_no_log(world.disk); !is_new) return is_new.error();
  const Result<Bytes> hash = checked_hash_of(backup);
  if (!hash) return hash.error();
  const std::int64_t now = std::max<std::int64_t>(world.clock.wall().ns, 0);
  const Revision first(static_cast<std::uint64_t>(now / 1000));
  Result<LoadedBackup> loaded = Errc::kCrashed;
  world.workers.run(Yield::never(),
                    [&] { loaded = load_records(world, *options.engine, backup, first); });
  if (!loaded && loaded.error().code == Errc::kCorrupt) {
    return Error{Errc::kInvalid, "this version of plumbd cannot read it (" +
                                     loaded.error().message() +
                                     "); for the data of etcd itself, use `etcdctl make-mirror`"};
  }
  if (!loaded) return loaded.error();
  // Members that were given different files then ignore each other. Once they have a leader, so do
  // clusters that were given the same.
  const raft::GroupIdentity identity =
      replica::provisional_identity(number_at<std::uint64_t>(*hash, 0));
  const Status done = replica::write_first_log(
      world, replica, {loaded->applied, identity, Blob(restored_command(first))});
  if (!done) return done.error();
  return loaded->revision;
}

}  // namespace plumbline::etcd
