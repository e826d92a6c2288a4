#include "nodes/storage/sqlite_store.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/states.h"

namespace plumbline::storage {
namespace {

constexpr std::size_t kCopiedAtOnce = 1 << 20;

std::string database_in(const std::string& folder) { return folder + "/" + kSqliteDatabase; }

// Zero after an error, which only makes the node keep more space free.
std::uint64_t pages_of_log_file(Disk& disk, const std::string& database) {
  const auto file = disk.open(Yield::never(), database + "-wal", OpenMode::kRead);
  if (!file) return 0;
  const Result<std::uint64_t> bytes = (*file)->size(Yield::never());
  return bytes ? *bytes / kSqlitePageBytes : 0;
}

Status write_database(Yield& yield, Disk& disk, const std::string& path, machine::Snapshot& from) {
  const auto file = disk.open(yield, database_in(path), OpenMode::kCreate);
  if (!file) return file.error();
  Bytes pages;
  for (std::uint64_t done = 0; done < from.bytes();) {
    const auto piece = from.read(yield, done + pages.size(), kCopiedAtOnce - pages.size());
    if (!piece) return piece.error();
    pages += *piece;
    if (pages.size() < kCopiedAtOnce && done + pages.size() < from.bytes()) continue;
    if (Status intact = check_pages("the database", done, pages); !intact) return intact;
    if (Status written = (*file)->write(yield, done, pages); !written) return written;
    done += pages.size();
    pages.clear();
  }
  if (Status synced = (*file)->sync(yield); !synced) return synced;
  marks::may_stall(yield, "sqlite.pages_loaded");
  return mark_complete(yield, disk, path, kSqliteDatabase);
}

}  // namespace

class SqliteStore::Captured final : public machine::Capture {
 public:
  Captured(std::shared_ptr<SqliteStore> store, std::shared_ptr<const PageFile::Image> image)
      : store_(std::move(store)), image_(std::move(image)) {}

  bool is_checkpoint() const override { return true; }
  std::uint64_t bytes() const override { return image_->bytes; }
  Result<Bytes> read(Yield& yield, std::uint64_t offset, std::size_t most) override {
    Result<Bytes> bytes = Errc::kCrashed;
    store_->run_as_reader(yield, {}, [&](Reader&) {
      bytes = store_->database_->pages().read_image(*image_, offset, most);
    });
    return bytes;
  }

 private:
  std::shared_ptr<SqliteStore> store_;
  std::shared_ptr<const PageFile::Image> image_;
};

SqliteStore::SqliteStore(World& world, std::string root, std::uint64_t state)
    : world_(world), root_(std::move(root)), state_(state) {
  for (Reader& reader : readers_) idle_readers_.push(&reader);
}

Status SqliteStore::open_database() {
  auto database = Sqlite::open(world_, database_in(state_path(root_, state_)));
  if (!database) return database.error();
  database_ = std::move(*database);
  return {};
}

Result<std::shared_ptr<SqliteStore>> SqliteStore::open(World& world, const std::string& root) {
  const auto state = find_state(Yield::never(), world.disk, root);
  if (!state) return state.error();
  if (*state == 0) return create(world, root);
  std::shared_ptr<SqliteStore> store(new SqliteStore(world, root, *state));
  auto database = Sqlite::reopen(world, database_in(state_path(root, *state)));
  if (!database) return database.error();
  store->database_ = std::move(*database);
  store->log_file_pages_ = pages_of_log_file(world.disk, store->database_->path());
  const Status cleaned = remove_others(Yield::never(), world.disk, root, *state, Others::kAll);
  if (!cleaned) return cleaned.error();
  return store;
}

Result<std::shared_ptr<SqliteStore>> SqliteStore::create(World& world, const std::string& root) {
  const auto state = add_state(Yield::never(), world.disk, root);
  if (!state) return state.error();
  std::shared_ptr<SqliteStore> store(new SqliteStore(world, root, *state));
  Status done = store->open_database();
  if (done)
    done = mark_complete(Yield::never(), world.disk, state_path(root, *state), kSqliteDatabase);
  if (done) done = remove_others(Yield::never(), world.disk, root, *state, Others::kEarlier);
  if (!done) return done.error();
  return store;
}

Result<std::shared_ptr<SqliteStore>> SqliteStore::load(Yield& yield, World& world,
                                                       const std::string& root,
                                                       machine::Snapshot& from) {
  const auto state = add_state(yield, world.disk, root);
  if (!state) return state.error();
  const std::string path = state_path(root, *state);
  std::shared_ptr<SqliteStore> store(new SqliteStore(world, root, *state));
  store->waits_to_take_over_ = true;
  Status done = mark_loaded(yield, world.disk, path);
  if (done) done = write_database(yield, world.disk, path, from);
  if (done) world.workers.run(yield, [&] { done = store->open_database(); });
  if (!done) return done.error();
  return store;
}

Status SqliteStore::take_over() {
  if (!waits_to_take_over_) return {};
  const Status done = unmark_loaded(Yield::never(), world_.disk, state_path(root_, state_));
  if (!done) return done;
  waits_to_take_over_ = false;
  // What stays because of an error is removed at the next start.
  static_cast<void>(remove_others(Yield::never(), world_.disk, root_, state_, Others::kEarlier));
  return {};
}

Status SqliteStore::keep_loaded(Yield& yield, LogIndex index) {
  return name_loaded(yield, world_.disk, state_path(root_, state_), index);
}

SqliteStore::~SqliteStore() {
  readers_ = {};
  database_.reset();
  if (!waits_to_take_over_) return;
  world_.workers.post(nullptr, [&disk = world_.disk, path = state_path(root_, state_)] {
    static_cast<void>(remove_folder(Yield::never(), disk, path));
  });
}

Status SqliteStore::write(Yield& yield, const std::function<Status()>& call) {
  const fiber::Lock lock(writing_, yield);
  Status done;
  std::uint64_t free_pages = free_pages_;
  world_.workers.run(yield, [&] {
    done = call();
    if (!done) return;
    database_->run("PRAGMA freelist_count", {}, [&](const SqlRow& row) {
      free_pages = static_cast<std::uint64_t>(row.number(0));
    });
  });
  free_pages_ = free_pages;
  sizes_ = {database_->page_count(), database_->log_pages()};
  log_file_pages_ = std::max(log_file_pages_, sizes_.log_pages);
  return done;
}

void SqliteStore::run_as_reader(Yield& yield, const Cancellation& cancellation,
                                const std::function<void(Reader&)>& call) {
  const auto turn = reading_.take(yield, cancellation);
  if (!turn) return;
  Reader* const reader = *idle_readers_.pop(yield);
  world_.workers.run_for_client(yield, ClientWork::kScan, cancellation, [&] { call(*reader); });
  idle_readers_.push(reader);
}

void SqliteStore::run_alone(Yield& yield, UniqueFunction<void()> call) {
  const fiber::Lock lock(writing_, yield);
  reading_.set_capacity(0);  // commands wait for this call, so it passes the waiting reads
  for (std::size_t i = 0; i < kReaders; ++i) idle_readers_.pop(yield);
  world_.workers.run(yield, std::move(call));
  sizes_.log_pages = database_->log_pages();
  for (Reader& reader : readers_) idle_readers_.push(&reader);
  reading_.set_capacity(kReaders);
}

Status SqliteStore::read(Yield& yield, const std::function<void(Sqlite&)>& view) {
  Status done = abandoned();
  run_as_reader(yield, yield.cancellation(), [&](Reader& reader) {
    auto open = reader ? std::exchange(reader, nullptr) : Sqlite::open_reader(world_, *database_);
    if (!open) {
      done = open.error();
      return;
    }
    (*open)->stop_on(yield.cancellation());
    (*open)->run("BEGIN");
    view(**open);
    done = (*open)->commit();
    // A connection that has failed is closed, which ends its transaction.
    if (done) reader = std::move(*open);
  });
  return done;
}

Status SqliteStore::checkpoint(Yield& yield) {
  Status done;
  std::uint64_t log_file_pages = log_file_pages_;
  run_alone(yield, [&] {
    done = database_->checkpoint();
    log_file_pages = pages_of_log_file(world_.disk, database_->path());
  });
  log_file_pages_ = log_file_pages;
  return done;
}

Result<std::shared_ptr<machine::Capture>> SqliteStore::capture(Yield& yield) {
  Result<std::shared_ptr<const PageFile::Image>> image = Errc::kCrashed;
  std::uint64_t log_file_pages = log_file_pages_;
  run_alone(yield, [&] {
    Status done = take_over();
    if (done) done = database_->checkpoint();
    image = done ? database_->pages().make_image() : done.error();
    log_file_pages = pages_of_log_file(world_.disk, database_->path());
  });
  log_file_pages_ = log_file_pages;
  if (!image) return image.error();
  return std::shared_ptr<machine::Capture>(std::make_shared<Captured>(shared_from_this(), *image));
}

}  // namespace plumbline::storage
