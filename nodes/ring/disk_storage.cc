#include <algorithm>
#include <set>
#include <utility>

#include "nodes/base/little_endian.h"
#include "nodes/base/parse_number.h"
#include "nodes/log/log.h"
#include "nodes/ring/storage.h"

namespace plumbline::ring {
namespace {

constexpr BytesView kFolderPrefix = "copies-";
constexpr const char* kAppliedRow = "applied";  // the index of the last entry in the engine
constexpr GroupId kGroup{1};
constexpr Term kTerm{1};  // which this log does not need

// An entry of the log: the length of the name (4 bytes), 1 if a value follows, name, value.
constexpr std::size_t kRowHeaderBytes = 5;

Bytes encode_row(const Row& row) {
  Bytes bytes;
  append_number(bytes, static_cast<std::uint32_t>(row.name.size()));
  bytes.append(1, row.value ? '\1' : '\0').append(row.name);
  if (row.value) bytes.append(*row.value);
  return bytes;
}

Row decode_row(BytesView bytes) {
  const auto length = number_at<std::uint32_t>(bytes, 0);
  Row row{Bytes(bytes.substr(kRowHeaderBytes, length))};
  if (bytes[kRowHeaderBytes - 1] != 0) row.value = bytes.substr(kRowHeaderBytes + length);
  return row;
}

// A write is first synced in the log and then committed to the engine. Both are in the folder
// copies-N with the greatest N; the others were abandoned.
class DiskStorage final : public Storage {
 public:
  DiskStorage(World& world, const storage::EngineOptions& options)
      : world_(world), options_(options) {
    // Filters then spare the read of a key that a table lacks.
    options_.group_of = [](BytesView name) { return name; };
  }

  Status open(Yield& yield) override {
    if (Status found = find_folder(yield); !found) return found;
    auto engine = storage::Engine::open(yield, world_, folder() + "/tables", options_);
    if (!engine) return engine.error();
    engine_ = std::move(*engine);
    const auto applied = read(yield, kAppliedRow);
    if (!applied) return applied.error();
    return replay_log(yield, LogIndex(*applied ? number_at<std::uint64_t>(**applied, 0) : 0));
  }

  Result<std::optional<Bytes>> read(Yield& yield, const Bytes& name) override {
    std::unique_ptr<storage::Snapshot> snapshot = engine_->snapshot(storage::ReadFrom::kMemory);
    std::optional<Bytes> found = snapshot->get(name);
    if (snapshot->missed()) {
      snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
      world_.workers.run(yield, [&] { found = snapshot->get(name); });
    }
    if (const Status status = snapshot->status(); !status) return status.error();
    return found;
  }

  Result<Page> scan(Yield& yield, const Bytes& from, const Bytes& until,
                    std::size_t bytes) override {
    const auto snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
    Page page{.until = until};
    world_.workers.run(yield, [&] {
      const auto cursor = snapshot->cursor();
      std::size_t taken = 0;
      for (cursor->seek(from); cursor->valid() && cursor->key() < until; cursor->next()) {
        if (taken >= bytes) {
          page.until = cursor->key();
          return;
        }
        page.rows.push_back({Bytes(cursor->key()), Bytes(cursor->value())});
        taken += cursor->value().size();
      }
    });
    if (const Status status = snapshot->status(); !status) return status.error();
    return page;
  }

  Status write(Yield& yield, const std::vector<Row>& rows) override {
    // By then, the engine has written most entries to its tables.
    if (logged_bytes_ >= 2 * options_.flush_bytes) {
      if (Status shortened = shorten_log(yield); !shortened) return shortened;
    }
    for (const Row& row : rows) {
      last_ = last_.next();
      log::Record record{.group = kGroup, .term = kTerm, .index = last_};
      record.payload = Blob(encode_row(row));
      logged_bytes_ += record.payload.size();
      log_->append(record);
    }
    const Status synced = log_->flush(yield);
    return synced ? apply(yield, rows) : synced;
  }

  Status abandon(Yield& yield) override { return make_folder(yield, *folders_.rbegin() + 1); }

  std::string abandoned() const override {
    return folders_.size() > 1 ? name_of_folder(*folders_.begin()) : "";
  }

 private:
  static std::string name_of_folder(std::uint64_t number) {
    return std::string(kFolderPrefix) + std::to_string(number);
  }
  std::string folder() const { return name_of_folder(*folders_.rbegin()); }

  Status make_folder(Yield& yield, std::uint64_t number) {
    const Status made = world_.disk.make_directory(yield, name_of_folder(number));
    if (!made && made.error().code != Errc::kExists) return made;
    return world_.disk.sync_directory(yield, "");
  }

  Status find_folder(Yield& yield) {
    const auto names = world_.disk.list(yield, "");
    if (!names) return names.error();
    for (const std::string& name : *names) {
      if (name == "log") {
        return Error{Errc::kInvalid,
                     "the data has format 1, which this version cannot read; use"
                     " an empty directory"};
      }
      if (!name.starts_with(kFolderPrefix)) continue;
      const auto number = parse_number<std::uint64_t>(name.substr(kFolderPrefix.size()));
      if (number) folders_.insert(*number);
    }
    if (folders_.empty()) folders_.insert(1);
    return make_folder(yield, *folders_.rbegin());
  }

  Status replay_log(Yield& yield, LogIndex applied) {
    std::vector<Row> rows;
    LogIndex base;
    const auto replay = [&](const log::Record& record) {
      if (record.kind == log::RecordKind::kBase) last_ = base = record.index;
      if (record.kind != log::RecordKind::kEntry) return;
      last_ = record.index;
      logged_bytes_ += record.payload.size();
      if (record.index > applied) rows.push_back(decode_row(record.payload.view()));
    };
    log::Options options;
    options.identity.node = world_.self;
    options.segment_bytes = std::max<std::uint64_t>(options_.flush_bytes / 4, 64 << 10);
    auto opened =
        log::Log::open(yield, world_.disk, world_.trace, folder() + "/log", options, replay);
    if (!opened) return opened.error();
    if (!opened->damages.empty()) return Error{Errc::kCorrupt, opened->damages.front().where};
    if (applied < base || applied > last_) {
      return Error{Errc::kCorrupt, "the log and the tables in " + folder() + " do not fit"};
    }
    log_ = std::move(opened->log);
    return apply(yield, rows);
  }

  Status apply(Yield& yield, const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      row.value ? engine_->put(row.name, *row.value) : engine_->erase(row.name);
    }
    Bytes index;
    append_number(index, last_.value);
    engine_->put(kAppliedRow, index);
    return engine_->commit(yield);
  }

  Status shorten_log(Yield& yield) {
    Status done = engine_->flush(yield);
    if (!done) return done;
    logged_bytes_ = 0;
    log_->append({.group = kGroup,
                  .kind = log::RecordKind::kBase,
                  .term = kTerm,
                  .index = last_,
                  .keep_tail = true});
    done = log_->flush(yield);
    if (!done) return done;
    const Result<std::uint64_t> removed = log_->compact(yield);
    return removed ? Status() : removed.error();
  }

  World& world_;
  storage::EngineOptions options_;
  std::set<std::uint64_t> folders_;
  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<log::Log> log_;
  LogIndex last_;                   // in the log
  std::uint64_t logged_bytes_ = 0;  // that only the log makes durable
};

}  // namespace

std::unique_ptr<Storage> make_disk_storage(World& world, const storage::EngineOptions& engine) {
  return std::make_unique<DiskStorage>(world, engine);
}

}  // namespace plumbline::ring
