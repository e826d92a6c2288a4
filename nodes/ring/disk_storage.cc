#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/fiber/fiber.h"
#include "nodes/log/log.h"
#include "nodes/log/segment.h"
#include "nodes/log/space_keeper.h"
#include "nodes/log/spare.h"
#include "nodes/ring/codec.h"
#include "nodes/ring/storage.h"

namespace plumbline::ring {
namespace {

constexpr BytesView kFolderPrefix = "copies-";
constexpr const char* kAppliedRow = "applied";  // the index of the last entry in the engine
constexpr GroupId kGroup{1};
constexpr Term kTerm{1};  // which this log does not need
// A row takes space in the log and in a table, and the rewrite needs the rest.
constexpr std::uint64_t kFreePerDelete = 4;

bool lacks_space(const Status& status) { return !status && status.error().code == Errc::kNoSpace; }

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

using Rows = std::map<Bytes, std::optional<Bytes>>;

// Adds the rows before page.until. Those of `newer` replace those of the cursor.
void fill_page(storage::Cursor& cursor, const Rows& newer, std::size_t bytes, Page& page) {
  auto next = newer.begin();
  for (std::size_t taken = 0;;) {
    const bool has_older = cursor.valid() && cursor.key() < page.until;
    const bool is_newer = next != newer.end() && (!has_older || next->first <= cursor.key());
    if (!has_older && !is_newer) return;
    Row row{is_newer ? next->first : Bytes(cursor.key())};
    if (taken >= bytes) {
      page.until = row.name;
      return;
    }
    row.value = is_newer ? (next++)->second : Bytes(cursor.value());
    if (has_older && cursor.key() == row.name) cursor.next();
    if (!row.value) continue;
    taken += row.value->size();
    page.rows.push_back(std::move(row));
  }
}

std::string name_of_folder(std::uint64_t number) {
  return std::string(kFolderPrefix) + std::to_string(number);
}

Result<std::set<std::uint64_t>> list_folders(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, "");
  if (!names) return names.error();
  std::set<std::uint64_t> folders;
  for (const std::string& name : *names) {
    if (name == "log") {
      return Error{Errc::kInvalid,
                   "the data has format 1, which this version cannot read; use an empty directory"};
    }
    if (!name.starts_with(kFolderPrefix)) continue;
    const auto number = parse_number<std::uint64_t>(name.substr(kFolderPrefix.size()));
    if (number) folders.insert(*number);
  }
  return folders;
}

// A write is first synced in the log and then committed to the engine. Both are in the folder
// copies-N with the greatest N; the others were abandoned.
//
// The log keeps a reserve (nodes/log/space.h). A full storage uses it for tombstones, and for
// tables without the deleted values.
class DiskStorage final : public Storage {
 public:
  DiskStorage(World& world, const storage::EngineOptions& options)
      : world_(world),
        options_(options),
        keeper_(world, log_options(),
                {.state_bytes = [this] { return engine_->compaction_bytes(); },
                 .free_space = [] {},  // make_space() is called anyway
                 .is_freeing = [] { return false; },
                 .reserved =
                     [this](Yield& yield) {
                       return log::keep_spare(yield, world_.disk, folder() + "/log",
                                              segment_bytes());
                     }}) {
    // Filters then spare the read of a key that a table lacks.
    options_.group_of = [](BytesView name) { return name; };
  }

  Status open(Yield& yield) override {
    if (Status found = find_folder(yield); !found) return found;
    if (!engine_) {  // otherwise an earlier call has found no space for the log
      auto engine = storage::Engine::open(yield, world_, folder() + "/tables", options_);
      if (!engine && lacks_space(engine.error())) {
        static_cast<void>(log::remove_reserve(yield, world_.disk, folder() + "/log"));
      }
      if (!engine) return engine.error();
      engine_ = std::move(*engine);
    }
    const auto applied = read(yield, kAppliedRow);
    if (!applied) return applied.error();
    const LogIndex index(*applied ? number_at<std::uint64_t>(**applied, 0) : 0);
    tables_need_log_ = index > LogIndex();
    if (tables_need_log_) {
      if (Status found = find_log(yield); !found) return found;
    }
    // A node logs its start before it serves, and another program may have taken all space.
    const Status offered = log::offer_spare(yield, world_.disk, folder() + "/log");
    return offered ? replay_log(yield, index) : offered;
  }

  Result<std::optional<Bytes>> read(Yield& yield, const Bytes& name) override {
    if (const auto row = uncommitted_.find(name); row != uncommitted_.end()) return row->second;
    std::unique_ptr<storage::Snapshot> snapshot = engine_->snapshot(storage::ReadFrom::kMemory);
    std::optional<Bytes> found = snapshot->get(name);
    if (snapshot->missed() || marks::unusual("ring.read_misses_cache")) {
      snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
      read_on_worker(yield, ClientWork::kShort, [&] { found = snapshot->get(name); });
    }
    if (const Status status = snapshot->status(); !status) return status.error();
    return found;
  }

  Result<Page> scan(Yield& yield, const Bytes& from, const Bytes& until,
                    std::size_t bytes) override {
    const auto snapshot = engine_->snapshot(storage::ReadFrom::kDisk);
    Page page{.until = until};
    const Rows newer = first_uncommitted(from, page.until, bytes);
    read_on_worker(yield, ClientWork::kScan, [&] {
      const auto cursor = snapshot->cursor();
      cursor->seek(from);
      fill_page(*cursor, newer, bytes, page);
    });
    if (const Status status = snapshot->status(); !status) return status.error();
    return page;
  }

  Status write(Yield& yield, const std::vector<Row>& rows) override {
    // By then, the engine has written most entries to its tables.
    const bool is_early =
        logged_bytes_ >= options_.flush_bytes / 8 && marks::unusual("ring.early_flush");
    if (!is_full() && (is_early || logged_bytes_ >= 2 * options_.flush_bytes)) {
      if (Status done = accept_no_space(yield, shorten_log(yield)); !done) return done;
    }
    if (Status done = catch_up_with_deletes(yield); !done) return done;
    for (const Row& row : rows) {
      last_ = last_.next();
      log::Record record{.group = kGroup, .term = kTerm, .index = last_};
      record.payload = Blob(encode_row(row));
      logged_bytes_ += record.payload.size();
      bytes_while_full_ += record.payload.size();
      keeper_.note_appended(record.payload.size());
      log_->append(record);
      has_new_copies_ = has_new_copies_ || row.name.starts_with(kCopiesBegin);
    }
    const Status synced = flush_log(yield);
    return synced ? apply(yield, rows) : synced;
  }

  bool is_durable() const override { return true; }
  bool is_full() const override { return keeper_.space().is_full(); }
  bool has_space_for_copies() const override { return keeper_.space().has_space_for_copies(); }
  std::size_t spare_bytes() const override { return segment_bytes() / 2; }

  Status make_space(Yield& yield) override { return accept_no_space(yield, take_step(yield)); }

  void note_deleted(std::uint64_t bytes) override { deleted_bytes_ += bytes; }

  // Such a rewrite writes at most twice as much as was deleted.
  bool has_much_garbage() const override {
    return deleted_bytes_ >= options_.flush_bytes / 4 && deleted_bytes_ >= engine_->bytes() / 3;
  }

  Status prepare_rewrite(Yield& yield) override {
    deleted_bytes_ = 0;
    return is_full() ? Status() : accept_no_space(yield, shorten_log(yield));
  }

  // On a full disk, make_space() takes over.
  Status rewrite(Yield& yield) override {
    for (std::optional<Bytes> from(std::in_place); from && !is_full();) {
      auto next = engine_->rewrite_tables(yield, *from);
      if (!next) return lacks_space(next.error()) ? Status() : next.error();
      from = std::move(*next);
    }
    return {};
  }

  Status abandon(Yield& yield) override { return make_folder(yield, *folders_.rbegin() + 1); }

  std::string abandoned() const override {
    std::string names;
    for (const std::uint64_t number : folders_) {
      if (number == *folders_.rbegin()) break;
      names.append(names.empty() ? "" : " and ").append(name_of_folder(number));
    }
    return names;
  }

 private:
  // A tombstone takes space until the tables are rewritten, and the log cannot refuse it later. So
  // deletes wait for the rewrite before they have used up the space that it needs.
  Status catch_up_with_deletes(Yield& yield) {
    if (!is_full()) bytes_while_full_ = 0;
    if (has_space_for_copies() ||
        bytes_while_full_ <= world_.disk.free_bytes(yield) / kFreePerDelete)
      return {};
    bytes_while_full_ = 0;
    Status done = take_step(yield);
    while (done && is_full() && (rewrite_from_ || has_new_copies_)) done = take_step(yield);
    return accept_no_space(yield, done);
  }

  // One step towards more space on a full disk.
  Status take_step(Yield& yield) {
    Status done = engine_->commit(yield);
    if (done) uncommitted_.clear();
    const bool begins_pass = !rewrite_from_ && has_new_copies_;
    if (done && (begins_pass || log_->segments() > 1)) done = shorten_log(yield);
    if (done && begins_pass) {
      has_new_copies_ = false;
      rewrite_from_.emplace();
    }
    if (done) done = keeper_.measure(yield, *log_);
    // A pass that stops here goes on when the disk is full again.
    if (done && is_full() && rewrite_from_) {
      const auto next = engine_->rewrite_tables(yield, *rewrite_from_);
      if (next) rewrite_from_ = *next;
      if (!next) done = next.error();
    }
    return done;
  }

  // The task that writes has no client, and must not wait for the reads of those that have one.
  void read_on_worker(Yield& yield, ClientWork kind, UniqueFunction<void()> read) {
    if (!yield.cancellation().has_client()) return world_.workers.run(yield, std::move(read));
    world_.workers.run_for_client(yield, kind, {}, std::move(read));
  }

  std::string folder() const { return name_of_folder(*folders_.rbegin()); }

  std::uint64_t segment_bytes() const {
    return std::max<std::uint64_t>(options_.flush_bytes / 4, 64 << 10);
  }
  log::Options log_options() const {
    log::Options options;
    options.identity.node = world_.self;
    options.segment_bytes = segment_bytes();
    return options;
  }

  // Passes on any other status.
  Status accept_no_space(Yield& yield, const Status& status) {
    return lacks_space(status) ? keeper_.note_log_failure(yield, *log_) : status;
  }

  // The log cannot take records back, so this waits if even the reserve is used up.
  Status flush_log(Yield& yield) {
    for (Duration pause;; pause = log::Space::kMeasureEvery) {
      Status done = log_->flush(yield);
      if (done || !log_->is_full()) return done;
      done = accept_no_space(yield, done);
      if (!done) return done;
      world_.tasks.sleep_until(yield, world_.clock.now() + pause);
    }
  }

  // About one page of them. Lowers `until` to the first one that is left out.
  Rows first_uncommitted(const Bytes& from, Bytes& until, std::size_t bytes) const {
    Rows rows;
    std::size_t taken = 0;
    for (auto row = uncommitted_.lower_bound(from); row != uncommitted_.end() && row->first < until;
         ++row) {
      if (taken >= bytes) {
        until = row->first;
        break;
      }
      rows.insert(*row);
      taken += row->second ? row->second->size() : 0;
    }
    return rows;
  }

  Status make_folder(Yield& yield, std::uint64_t number) {
    const Status made = world_.disk.make_directory(yield, name_of_folder(number));
    if (!made && made.error().code != Errc::kExists) return made;
    return world_.disk.sync_directory(yield, "");
  }

  Status find_folder(Yield& yield) {
    const auto found = list_folders(yield, world_.disk);
    if (!found) return found.error();
    folders_ = *found;
    // The start before may have ended before the name of the folder was durable.
    if (!folders_.empty()) return world_.disk.sync_directory(yield, "");
    Status made = make_folder(yield, 1);
    if (made) folders_.insert(1);
    return made;
  }

  // Log::open() would begin a new log in the place where the operator has to put the old one.
  Status find_log(Yield& yield) {
    const auto names = world_.disk.list(yield, folder() + "/log");
    if (!names && names.error().code != Errc::kNotFound) return names.error();
    const auto is_segment = [](const std::string& name) { return name.ends_with(".wal"); };
    if (names && std::any_of(names->begin(), names->end(), is_segment)) return {};
    return Error{Errc::kCorrupt, folder() + "/log/*.wal is missing"};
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
    auto opened =
        log::Log::open(yield, world_.disk, world_.trace, folder() + "/log", log_options(), replay);
    if (!opened) return opened.error();
    if (!opened->damages.empty()) return Error{Errc::kCorrupt, opened->damages.front().where};
    if (applied < base || applied > last_) {
      return Error{Errc::kCorrupt,
                   "a file is missing in " + folder() + (applied < base ? "/tables" : "/log")};
    }
    log_ = std::move(opened->log);
    return apply(yield, rows);
  }

  Status apply(Yield& yield, const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      if (row.value) {
        engine_->put(row.name, *row.value);
      } else {
        engine_->erase(row.name);
      }
    }
    Bytes index;
    append_number(index, last_.value);
    engine_->put(kAppliedRow, index);
    Status done = uncommitted_.empty() ? engine_->commit(yield) : Status(Errc::kNoSpace);
    if (lacks_space(done)) {
      for (const Row& row : rows) uncommitted_[row.name] = row.value;
    }
    if (done && !is_full()) done = prepare_for_faults(yield);
    return accept_no_space(yield, done);
  }

  Status prepare_for_faults(Yield& yield) {
    // With tables that have no entry yet, a missing log would look like that of a new node.
    if (!tables_need_log_ && last_ > LogIndex()) {
      if (Status flushed = engine_->flush(yield); !flushed) return flushed;
      tables_need_log_ = true;
    }
    return keeper_.check(yield, *log_);
  }

  Status shorten_log(Yield& yield) {
    Status done = engine_->flush(yield);
    if (!done) return done;
    marks::may_stall(yield, "ring.tables_flushed");
    logged_bytes_ = 0;
    log_->append({.group = kGroup,
                  .kind = log::RecordKind::kBase,
                  .term = kTerm,
                  .index = last_,
                  .keep_tail = true});
    done = flush_log(yield);
    if (!done) return done;
    const Result<std::uint64_t> removed = log_->compact(yield);
    return removed ? Status() : removed.error();
  }

  World& world_;
  storage::EngineOptions options_;
  log::SpaceKeeper keeper_;
  std::set<std::uint64_t> folders_;
  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<log::Log> log_;
  LogIndex last_;                   // in the log
  std::uint64_t logged_bytes_ = 0;  // that only the log makes durable
  bool tables_need_log_ = false;
  Rows uncommitted_;            // in the log, while the engine has no space to take them
  bool has_new_copies_ = true;  // since the tables were last rewritten
  std::optional<Bytes> rewrite_from_;
  std::uint64_t bytes_while_full_ = 0;  // since deletes last waited for a rewrite
  std::uint64_t deleted_bytes_ = 0;     // since the last prepare_rewrite()
};

}  // namespace

std::unique_ptr<Storage> make_disk_storage(World& world, const storage::EngineOptions& engine) {
  return std::make_unique<DiskStorage>(world, engine);
}

Result<bool> take_back_copies(Yield& yield, Disk& disk) {
  const auto folders = list_folders(yield, disk);
  if (!folders) return folders.error();
  if (folders->size() < 2) return false;
  const auto present = folders->rbegin();
  Status done =
      disk.rename(yield, name_of_folder(*std::next(present)), name_of_folder(*present + 1));
  if (done) done = disk.sync_directory(yield, "");
  if (!done) return done.error();
  return true;
}

}  // namespace plumbline::ring
