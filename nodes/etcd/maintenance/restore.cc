// restore_store() of backup.h. All first members load the same records. What must be new, such as
// the revision and the cluster id, comes with the first command, on which they agree through Raft.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/etcd/auth/account_requests.h"
#include "nodes/etcd/maintenance/alarms.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/maintenance/first_command.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/snapshot/file_hash.h"
#include "nodes/etcd/snapshot/import.h"
#include "nodes/etcd/snapshot/schema.h"
#include "nodes/etcd/state/disk_machine.h"
#include "nodes/fiber/fiber.h"
#include "nodes/replica/first_log.h"
#include "nodes/replica/kinship.h"

namespace plumbline::etcd {
namespace {

constexpr std::uint64_t kHashedPieceBytes = 256 << 10;
constexpr std::uint64_t kImportCacheBytes = 32 << 20;
constexpr BytesView kMemberRecords = "m";

struct CheckedBackup {
  machine::Snapshot& bytes;
  std::optional<bolt::Reader> file = {};  // nothing: it is an image of the engine, as from 0.2.0
  std::uint64_t fingerprint = 0;
  // Unlike the hash, which people publish, it can be known only to those who have the file.
  Bytes secret = {};
};

Error incomplete(const machine::Snapshot& backup) {
  return {Errc::kInvalid, "a file of " + std::to_string(backup.bytes()) +
                              " bytes is no complete snapshot; unpack it if it is compressed, or "
                              "save it again with `etcdctl snapshot save`"};
}

// Hashes the bytes before `end`, and returns the rest.
Result<Bytes> hash_up_to(machine::Snapshot& backup, std::uint64_t end, FileHash& hash) {
  Bytes rest;
  for (std::uint64_t at = 0; at < backup.bytes();) {
    const std::uint64_t left = (at < end ? end : backup.bytes()) - at;
    const auto piece = backup.read(Yield::never(), at, std::min(left, kHashedPieceBytes));
    if (!piece) return piece.error();
    if (at < end) {
      hash.add(*piece);
    } else {
      rest += *piece;
    }
    at += piece->size();
  }
  return rest;
}

// Only the file in etcd's own data directory has no hash.
Result<CheckedBackup> check_backup(machine::Snapshot& backup) {
  const bool is_bolt = bolt::Reader::recognizes(backup);
  const std::uint64_t tail = backup.bytes() % FileHash::kBlockBytes;
  const bool has_hash = tail == FileHash::kBytes;
  if (!has_hash && (tail != 0 || !is_bolt)) return incomplete(backup);
  FileHash hash;
  const Bytes content = backup.content_hash();
  if (!content.empty()) hash.add(content);
  const Result<Bytes> stated =
      content.empty() ? hash_up_to(backup, backup.bytes() - tail, hash) : content;
  if (!stated) return stated.error();
  if (has_hash && *stated != hash.value()) {
    return Error{Errc::kInvalid,
                 "its SHA-256 differs, so it has changed since it was saved; use another copy"};
  }
  CheckedBackup checked{.bytes = backup, .fingerprint = number_at<std::uint64_t>(hash.value(), 0)};
  hash.add("secret");
  checked.secret = hash.value();
  if (!is_bolt) return checked;
  Result<bolt::Reader> file = bolt::Reader::open(backup);
  if (!file) return file.error();
  if (!has_hash && content.empty() && etcd_file::time_in(file->note())) return incomplete(backup);
  checked.file = std::move(*file);
  return checked;
}

void erase_records(storage::Engine& engine, BytesView prefix) {
  std::vector<Bytes> keys;
  const std::unique_ptr<storage::Cursor> at = engine.cursor();
  for (at->seek(prefix); at->valid() && at->key().starts_with(prefix); at->next()) {
    keys.emplace_back(at->key());
  }
  for (const Bytes& key : keys) engine.erase(key);
}

Status commit_restored(storage::Engine& engine) {
  return engine.status() ? engine.commit(Yield::never()) : engine.status();
}

using LoadedEngine = Result<std::unique_ptr<storage::Engine>>;

LoadedEngine load_image(World& world, const storage::EngineOptions& options,
                        machine::Snapshot& image) {
  LoadedEngine loaded =
      storage::Engine::load(Yield::never(), world, Node::kDirectory, image, options);
  if (loaded && !DiskMachine::applied_in(EngineBackend(**loaded)).value_or(LogIndex()))
    loaded = Error{Errc::kCorrupt, "it has no MVCC store", true};
  if (!loaded && loaded.error().code == Errc::kCorrupt) {
    return Error{Errc::kInvalid, "it is no snapshot that this version of plumbd can read (" +
                                     loaded.error().message() + "); use `etcdctl snapshot save`"};
  }
  if (!loaded) return loaded;
  EngineBackend backend(**loaded);
  mvcc::Store store(backend);
  // Holders may have renewed their leases since the backup.
  for (const auto& [lease, left] : store.checkpoints()) store.set_checkpoint(lease, 0);
  erase_records(**loaded, kMemberRecords);
  erase_records(**loaded, Alarms::kRecords);
  return loaded;
}

LoadedEngine load_etcd_file(World& world, storage::EngineOptions options, const bolt::Reader& file,
                            const Bytes& signing_key) {
  options.cache_bytes = std::min(options.cache_bytes, kImportCacheBytes);
  LoadedEngine loaded =
      storage::Engine::load_empty(Yield::never(), world, Node::kDirectory, options);
  if (!loaded) return loaded;
  EngineBackend backend(**loaded);
  const Result<LogIndex> applied =
      import_records(file, backend, signing_key, [&] { return commit_restored(**loaded); });
  if (!applied) return applied.error();
  DiskMachine::put_position(**loaded, *applied, 0);
  return loaded;
}

struct LoadedBackup {
  LogIndex applied;
  Revision saved;
};

// Blocks the thread. Until the last step, a start does not find the new records.
Result<LoadedBackup> load_records(World& world, const Options& options,
                                  const CheckedBackup& backup) {
  storage::EngineOptions tables = *options.engine;
  tables.group_of = mvcc::group_in;
  const LoadedEngine loaded = backup.file
                                  ? load_etcd_file(world, tables, *backup.file, backup.secret)
                                  : load_image(world, tables, backup.bytes);
  if (!loaded) return loaded.error();
  storage::Engine& engine = **loaded;
  EngineBackend backend(engine);
  const LogIndex applied = DiskMachine::applied_in(backend).value_or(LogIndex());
  const Revision saved = mvcc::Store(backend).revision();
  // For the answers before the first command.
  Members().set_cluster_id(backup.fingerprint, backend);
  Status done = commit_restored(engine);
  if (done) done = engine.flush(Yield::never());
  if (done) done = engine.take_over(Yield::never());
  if (!done) return done.error();
  return LoadedBackup{applied, saved};
}

}  // namespace

Result<Revision> restore_store(World& world, const replica::ReplicaOptions& replica,
                               const Options& options, machine::Snapshot& backup) {
  PLUMB_ASSERT(options.engine && !replica.join);
  if (const Status is_new = replica::check_has_no_log(world.disk); !is_new) return is_new.error();
  const Result<CheckedBackup> checked = check_backup(backup);
  if (!checked) return checked.error();
  Result<LoadedBackup> loaded = Errc::kCrashed;
  world.workers.run(Yield::never(), [&] { loaded = load_records(world, options, *checked); });
  if (!loaded) return loaded.error();
  Revision first = restored_revision(loaded->saved, world.clock.wall(), kRevisionClock);
  if (const std::optional<std::uint64_t> bump = options.maintenance.bump_revision)
    first = *bump == 0 ? Revision() : Revision(loaded->saved.value + *bump);
  const auto& draw = options.accounts.draw_secret;
  const Blob command = first_command(world, first, draw ? draw(kSigningKeyBytes) : Bytes());
  // Members that were given different files then ignore each other. Once they have a leader, so do
  // clusters that were given the same.
  const raft::GroupIdentity identity =
      replica::new_identity_or(replica, replica::provisional_identity(checked->fingerprint));
  const Status done =
      replica::write_first_log(world, replica, {loaded->applied, identity, command});
  if (!done) return done.error();
  return loaded->saved;
}

}  // namespace plumbline::etcd
