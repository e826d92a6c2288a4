#include "nodes/storage/reads.h"

#include "nodes/base/ledger_marks.h"
#include "nodes/storage/layer_cursor.h"
#include "nodes/storage/status.h"

namespace plumbline::storage {
namespace {

constexpr int kMovesOfShortRead = 64;
// In the simulator a read is cancelled before it begins, and should stop in its middle too.
constexpr std::uint64_t kStepsBeforeStop = 8;

rocksdb::Slice slice_of(BytesView bytes) { return {bytes.data(), bytes.size()}; }
BytesView view_of(const rocksdb::Slice& slice) { return {slice.data(), slice.size()}; }

class RocksCursor final : public Cursor {
 public:
  RocksCursor(std::shared_ptr<Reads> reads, Within within, rocksdb::WriteBatchWithIndex* writes,
              BytesView end)
      : reads_(std::move(reads)),
        end_(end),
        bound_(end_),
        tier_(reads_->options.read_tier),
        layers_(reads_->layers.list) {
    if (end.empty() && writes == nullptr)
      spare_ = &reads_->spares[static_cast<std::size_t>(within)];
    if (spare_ != nullptr && spare_->tier == tier_ && spare_->layers.lock() == layers_)
      place_ = std::move(spare_->iterator);
    if (place_) return;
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

  ~RocksCursor() override {
    if (spare_ != nullptr && reads_->keeps_iterators && reads_->failure)
      *spare_ = {std::move(place_), tier_, layers_};
  }
  RocksCursor(const RocksCursor&) = delete;
  RocksCursor& operator=(const RocksCursor&) = delete;

  void seek(BytesView key) override {
    move([&] {
      if (!place_->Valid() || view_of(place_->key()) != key) place_->Seek(slice_of(key));
    });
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
    if (!reads_->may_move()) return;
    const bool valid = reads_->database->run([&] {
      move();
      return place_->Valid();
    });
    if (!valid) reads_->note(place_->status());
  }

  std::shared_ptr<Reads> reads_;
  const Bytes end_;
  const rocksdb::Slice bound_;  // of end_
  const rocksdb::ReadTier tier_;
  const std::shared_ptr<const Layers::List> layers_;
  Reads::Spare* spare_ = nullptr;
  std::unique_ptr<rocksdb::Iterator> place_;
};

class RocksSnapshot final : public Snapshot {
 public:
  RocksSnapshot(std::shared_ptr<Database> database, ReadFrom from, Moment at)
      : reads_(std::make_shared<Reads>(Reads{std::move(database)})), at_(std::move(at.tables)) {
    reads_->layers = std::move(at.layers);
    reads_->keeps_iterators = true;
    reads_->options.snapshot = at_.get();
    reads_->read_from(from);
  }
  RocksSnapshot(const RocksSnapshot&) = delete;
  RocksSnapshot& operator=(const RocksSnapshot&) = delete;

  void spare_cache() { reads_->options.fill_cache = false; }

  std::uint64_t estimate_bytes(BytesView from, BytesView to) const override {
    const Database& database = *reads_->database;
    const rocksdb::Range range({from.data(), from.size()}, {to.data(), to.size()});
    std::uint64_t bytes = 0;
    reads_->note(
        database.run([&] { return database.rocks->GetApproximateSizes(&range, 1, &bytes); }));
    const Layers::View& layers = reads_->layers;
    for (std::size_t i = 0; i < layers.size(); ++i) {
      Layer::Place at(*(*layers.list)[i], layers.last_of(i));
      for (at.seek(from); at.valid() && at.key() < to; at.next()) {
        if (at.write() != nullptr) bytes += Layer::bytes_of(at.key(), at.write()->value);
      }
    }
    return bytes;
  }

  std::optional<Bytes> get(BytesView key) const override { return reads_->value_of(key); }
  std::optional<Bytes> get_cached(BytesView key) const override {
    Reads once{reads_->database, reads_->options};
    once.layers = reads_->layers;
    once.options.io_timeout = decltype(once.options.io_timeout)(1);  // see file_system.cc
    return once.value_of(key);
  }
  std::unique_ptr<Cursor> cursor() const override { return cursor_before({}); }
  std::unique_ptr<Cursor> cursor_in_group() const override {
    return make_cursor(reads_, Within::kGroup);
  }
  std::unique_ptr<Cursor> cursor_before(BytesView end) const override {
    return make_cursor(reads_, Within::kAll, nullptr, end);
  }
  bool may_go_on() const override { return reads_->failure && reads_->may_move(); }
  Status status() const override { return reads_->failure; }
  bool missed() const override { return reads_->missed; }
  void stop_on(const Cancellation& cancellation) override { reads_->cancellation = cancellation; }

 private:
  std::shared_ptr<Reads> reads_;
  std::shared_ptr<const rocksdb::Snapshot> at_;
  const marks::Holding counted_ = marks::hold("snapshots of its engine");
};

Moment moment_with(const std::shared_ptr<Database>& database, Layers::View layers) {
  return {std::move(layers),
          {database->rocks->GetSnapshot(),
           [database](const rocksdb::Snapshot* at) { database->rocks->ReleaseSnapshot(at); }}};
}

}  // namespace

void Reads::read_from(ReadFrom from) {
  const bool may_wait = from == ReadFrom::kDisk;
  options.read_tier = may_wait ? rocksdb::kReadAllTier : rocksdb::kBlockCacheTier;
  moves_left = from == ReadFrom::kMemoryIfShort ? kMovesOfShortRead : kMovesFromMemory;
}

void Reads::note(const rocksdb::Status& status) {
  if (status.ok() || !failure) return;
  failure = status_of(status, database->path);
  missed = status.IsIncomplete();
}

bool Reads::must_stop() {
  if (!cancellation.has_client() || ++steps < kStepsBeforeStop || !cancellation.is_cancelled())
    return false;
  if (failure) failure = abandoned();
  missed = true;
  return true;
}

bool Reads::may_move() {
  if (must_stop()) return false;
  if (options.read_tier != rocksdb::kBlockCacheTier || moves_left-- > 0) return true;
  note(rocksdb::Status::Incomplete("a long read"));
  return false;
}

std::optional<Bytes> Reads::value_of(BytesView key) {
  if (must_stop()) return std::nullopt;
  if (const Layer::Write* const write = layers.find(key)) return std::optional<Bytes>(write->value);
  return get([&](Bytes& value) { return database->rocks->Get(options, slice_of(key), &value); });
}

std::unique_ptr<Cursor> make_cursor(std::shared_ptr<Reads> reads, Within within,
                                    rocksdb::WriteBatchWithIndex* writes, BytesView end) {
  return with_layers(reads, std::make_unique<RocksCursor>(reads, within, writes, end), within, end);
}

Moment moment_of(const std::shared_ptr<Database>& database) {
  return moment_with(database, database->layers.committed());
}

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from) {
  Moment now = moment_of(database);
  return make_snapshot(std::move(database), from, std::move(now));
}

std::unique_ptr<Snapshot> make_snapshot(std::shared_ptr<Database> database, ReadFrom from,
                                        Moment at) {
  return std::make_unique<RocksSnapshot>(std::move(database), from, std::move(at));
}

std::unique_ptr<Snapshot> make_snapshot_with_writes(std::shared_ptr<Database> database) {
  Moment now = moment_with(database, database->layers.with_writes());
  return make_snapshot_for_scan(std::move(database), std::move(now));
}

std::unique_ptr<Snapshot> make_snapshot_for_scan(std::shared_ptr<Database> database, Moment at) {
  auto snapshot =
      std::make_unique<RocksSnapshot>(std::move(database), ReadFrom::kDisk, std::move(at));
  snapshot->spare_cache();
  return snapshot;
}

}  // namespace plumbline::storage
