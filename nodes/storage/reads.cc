#include "nodes/storage/reads.h"

#include "nodes/storage/status.h"

namespace plumbline::storage {
namespace {

rocksdb::Slice slice_of(BytesView bytes) { return {bytes.data(), bytes.size()}; }
BytesView view_of(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

class RocksCursor final : public Cursor {
 public:
  RocksCursor(std::shared_ptr<Reads> reads, Within within, rocksdb::WriteBatchWithIndex* writes,
              BytesView end)
      : reads_(std::move(reads)), end_(end), bound_(end_) {
    rocksdb::ReadOptions options = reads_->options;
    options.total_order_seek = within == Within::kAll;
    options.prefix_same_as_start = within == Within::kGroup;
    // The engine deletes no ranges. While RocksDB 7.8 looks for such deletions, it overlooks that
    // the first block of a table was not read, and skips the rest of that level without an error.
    options.ignore_range_deletions = true;
    if (!end.empty()) options.iterate_upper_bound = &bound_;
    place_ = reads_->database->run([&] {
      std::unique_ptr<rocksdb::Iterator> made(reads_->database->rocks->NewIterator(options));
      if (writes != nullptr) made.reset(writes->NewIteratorWithBase(made.release()));
      return made;
    });
  }

  void seek(BytesView key) override {
    move([&] { place_->Seek(slice_of(key)); });
  }
  void seek_before(BytesView key) override {
    move([&] {
      place_->SeekForPrev(slice_of(key));
      if (place_->Valid() && view_of(place_->key()) == key) place_->Prev();
    });
  }
  void next() override {
    move([&] { place_->Next(); });
  }
  void previous() override {
    move([&] { place_->Prev(); });
  }
  bool valid() const override { return !reads_->missed && place_->Valid(); }
  BytesView key() const override { return view_of(place_->key()); }
  BytesView value() const override { return view_of(place_->value()); }

 private:
  template <class Move>
  void move(Move move) {
    if (reads_->options.read_tier == rocksdb::kBlockCacheTier && reads_->moves_left-- <= 0) {
      return reads_->note(rocksdb::Status::Incomplete("a long read"));
    }
    const bool valid = reads_->database->run([&] {
      move();
      return place_->Valid();
    });
    if (!valid) reads_->note(place_->status());
  }

  std::shared_ptr<Reads> reads_;
  const Bytes end_;
  const rocksdb::Slice bound_;  // of end_
  std::unique_ptr<rocksdb::Iterator> place_;
};

class RocksSnapshot final : public Snapshot {
 public:
  // Without `at`, of the present.
  RocksSnapshot(std::shared_ptr<Database> database, ReadFrom from, Moment at = nullptr)
      : reads_(std::make_shared<Reads>(Reads{std::move(database)})),
        at_(at ? std::move(at) : moment_of(reads_->database)) {
    reads_->options.snapshot = at_.get();
    reads_->read_from(from);
  }
  RocksSnapshot(const RocksSnapshot&) = delete;
  RocksSnapshot& operator=(const RocksSnapshot&) = delete;

  void add(rocksdb::WriteBatchWithIndex& writes) {
    reads_->options.fill_cache = false;
    const rocksdb::Status copied = reads_->database->run([&] {
      writes_ = std::make_unique<rocksdb::WriteBatchWithIndex>(rocksdb::BytewiseComparator(), 0,
                                                               /*overwrite_key=*/true);
      rocksdb::Status done;
      const std::unique_ptr<rocksdb::WBWIIterator> at(writes.NewIterator());
      for (at->SeekToFirst(); done.ok() && at->Valid(); at->Next()) {
        const rocksdb::WriteEntry write = at->Entry();
        done = write.type == rocksdb::kPutRecord ? writes_->Put(write.key, write.value)
                                                 : writes_->Delete(write.key);
      }
      return done;
    });
    reads_->note(copied);
  }

  std::optional<Bytes> get(BytesView key) const override {
    rocksdb::DB* const rocks = reads_->database->rocks.get();
    return reads_->get([&](Bytes& value) {
      return writes_ ? writes_->GetFromBatchAndDB(rocks, reads_->options, slice_of(key), &value)
                     : rocks->Get(reads_->options, slice_of(key), &value);
    });
  }
  std::unique_ptr<Cursor> cursor() const override { return cursor_before({}); }
  std::unique_ptr<Cursor> cursor_in_group() const override {
    return make_cursor(reads_, Within::kGroup, writes_.get());
  }
  std::unique_ptr<Cursor> cursor_before(BytesView end) const override {
    return make_cursor(reads_, Within::kAll, writes_.get(), end);
  }
  Status status() const override { return reads_->failure; }
  bool missed() const override { return reads_->missed; }

 private:
  std::shared_ptr<Reads> reads_;
  Moment at_;
  std::unique_ptr<rocksdb::WriteBatchWithIndex> writes_;  // may be null
};

}  // namespace

void Reads::read_from(ReadFrom from) {
  const bool may_wait = from == ReadFrom::kDisk;
  options.read_tier = may_wait ? rocksdb::kReadAllTier : rocksdb::kBlockCacheTier;
  moves_left = kMovesFromMemory;
}

void Reads::note(const rocksdb::Status& status) {
  if (status.ok() || !failure) return;
  failure = status_of(status, database->path);
  missed = status.IsIncomplete();
}

std::unique_ptr<Cursor> make_cursor(std::shared_ptr<Reads> reads, Within within,
                                    rocksdb::WriteBatchWithIndex* writes, BytesView end) {
  return std::make_unique<RocksCursor>(std::move(reads), within, writes, end);
}

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database,
                                        rocksdb::WriteBatchWithIndex& writes) {
  auto snapshot = std::make_unique<RocksSnapshot>(std::move(database), ReadFrom::kDisk);
  snapshot->add(writes);
  return snapshot;
}

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from) {
  return std::make_unique<RocksSnapshot>(std::move(database), from);
}

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from,
                                        Moment at) {
  return std::make_unique<RocksSnapshot>(std::move(database), from, std::move(at));
}

Moment moment_of(const std::shared_ptr<Database>& database) {
  return {database->rocks->GetSnapshot(),
          [database](const rocksdb::Snapshot* at) { database->rocks->ReleaseSnapshot(at); }};
}

}  // namespace plumbline::storage
