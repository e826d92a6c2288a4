#include "nodes/storage/table_writer.h"

#include <rocksdb/snapshot.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/write_batch.h>

#include <optional>
#include <string>

#include "nodes/storage/database.h"
#include "nodes/storage/keep_tables.h"
#include "nodes/storage/next_table.h"
#include "nodes/world/space.h"

namespace plumbline::storage {
namespace {

// In units of EngineOptions::flush_bytes: with so much in frozen layers, commits wait.
constexpr std::uint64_t kFrozenMax = 2;
// A node that starts on a full disk must apply its log again before it serves reads. That is what
// was in memory before, and one layer more that only the log had.
constexpr std::uint64_t kFrozenMaxAtStart = 5;
// Below this part of a layer, the second manifest of an ingestion costs more than a write buffer.
constexpr std::uint64_t kSmallPiecesPerLayer = 16;

template <class Sink>
rocksdb::Status copy_to(Sink& sink, const Layers::Piece& piece) {
  rocksdb::Status done;
  Layer::Place at(*piece.layer, piece.last);
  for (at.seek({}); done.ok() && at.valid(); at.next()) {
    const Layer::Write* const write = at.write();
    if (write == nullptr || write->number <= piece.after) continue;
    const rocksdb::Slice key(at.key());
    done = write->value ? sink.Put(key, rocksdb::Slice(*write->value)) : sink.Delete(key);
  }
  return done;
}

}  // namespace

void TableWriter::begin() {
  if (has_failed_ || !database_->recovery->may_ingest()) return;
  if (database_->layers.frozen_bytes() == 0 || has_job_.exchange(true)) return;
  database_->world.workers.post(nullptr, [self = shared_from_this()] {
    while (self->store_in_background()) {
    }
    self->has_job_ = false;
  });
}

// A job must not wait for a call, which may itself wait for a job of RocksDB that needs this
// thread. What is left over is begun again by the next commit.
bool TableWriter::store_in_background() {
  if (waiting_calls_ > 0) return false;
  const std::unique_lock lock(storing_, std::try_to_lock);
  if (!lock || database_ == nullptr) return false;
  const std::optional<Layers::Piece> piece = database_->layers.oldest_frozen();
  if (!piece || !database_->recovery->may_ingest()) return false;
  return database_->recovery->without_waiting([&] { return store(*piece, false); }).ok();
}

template <class Next>
rocksdb::Status TableWriter::store_while(const Next& next) {
  ++waiting_calls_;
  const std::lock_guard lock(storing_);
  rocksdb::Status done = broken_;
  while (done.ok()) {
    const std::optional<Layers::Piece> piece = next();
    if (!piece) break;
    done = store(*piece, true);
  }
  --waiting_calls_;
  return done;
}

rocksdb::Status TableWriter::flush() {
  Layers& layers = database_->layers;
  layers.freeze();
  return store_while([&, view = layers.committed()] { return layers.oldest_of(view); });
}

rocksdb::Status TableWriter::catch_up() {
  Layers& layers = database_->layers;
  return store_while(
      [&] { return needs_waiting() ? layers.oldest_of(layers.committed()) : std::nullopt; });
}

bool TableWriter::is_memory_full() const {
  const std::uint64_t most = has_stored_ ? kFrozenMax : kFrozenMaxAtStart;
  return database_->layers.frozen_bytes() > most * database_->options.flush_bytes;
}

bool TableWriter::needs_waiting() const { return is_memory_full() || (has_failed_ && has_stored_); }

void TableWriter::close() {
  ++waiting_calls_;
  const std::lock_guard lock(storing_);
  database_ = nullptr;
}

rocksdb::Status TableWriter::store(const Layers::Piece& piece, bool may_wait) {
  const bool is_small = piece.bytes < database_->options.flush_bytes / kSmallPiecesPerLayer;
  rocksdb::Status done = broken_;
  const bool uses_buffer = may_wait && (is_small || !database_->recovery->may_ingest());
  if (done.ok()) done = database_->compactor->adapt();
  if (done.ok()) done = uses_buffer ? write_and_flush(piece) : ingest(piece);
  has_failed_ = !done.ok();
  if (done.IsNoSpace()) return done;
  failed_bytes_ = 0;
  has_stored_ = true;
  broken_ = done;
  if (done.ok()) database_->layers.note_stored(piece);
  if (done.ok()) database_->compactor->begin();
  return done;
}

rocksdb::Status TableWriter::ingest(const Layers::Piece& piece) {
  // An attempt that cannot fit would take the last space from the log, again and again.
  if (failed_bytes_ != 0 && !check_space(Yield::never(), database_->world.disk, failed_bytes_))
    return rocksdb::Status::NoSpace("the next table does not fit");
  rocksdb::DB& rocks = *database_->rocks;
  const std::string path = database_->path + kNextTable;
  rocksdb::SstFileWriter writer({}, options_);
  rocksdb::ExternalSstFileInfo table;
  rocksdb::Status done = writer.Open(path);
  if (done.ok()) done = copy_to(writer, piece);
  if (done.ok()) done = writer.Finish(&table);
  failed_bytes_ = done.IsNoSpace() ? writer.FileSize() : 0;
  if (done.ok()) {
    rocksdb::IngestExternalFileArg file;
    file.column_family = rocks.DefaultColumnFamily();
    file.external_files = {path};
    file.options.move_files = true;
    // The table stays as it is, so the checksum from its writing holds for images.
    file.options.write_global_seqno = false;
    file.options.verify_file_checksum = false;
    file.files_checksums = {table.file_checksum};
    file.files_checksum_func_names = {table.file_checksum_func_name};
    // The first table would get the sequence number 0, and so would the next snapshots. Beside such
    // a snapshot, a compaction drops all keys of that number. Any open snapshot forces a higher
    // one.
    std::optional<rocksdb::ManagedSnapshot> open;
    if (rocks.GetLatestSequenceNumber() == 0) open.emplace(&rocks);
    // At its end RocksDB removes the old manifests, which an ingestion alone would leave.
    const KeepTables keep(rocks);
    done = rocks.IngestExternalFiles({file});
  }
  if (!done.ok()) database_->env->DeleteFile(path).PermitUncheckedError();
  return done;
}

rocksdb::Status TableWriter::write_and_flush(const Layers::Piece& piece) {
  rocksdb::WriteBatch batch;
  rocksdb::WriteOptions without_log;
  without_log.disableWAL = true;
  rocksdb::Status done = copy_to(batch, piece);
  if (done.ok()) done = database_->rocks->Write(without_log, &batch);
  return done.ok() ? database_->recovery->flush() : done;
}

}  // namespace plumbline::storage
