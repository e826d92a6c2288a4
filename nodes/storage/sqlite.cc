#include "nodes/storage/sqlite.h"

#include <sqlite3.h>

#include <utility>

#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/sqlite_wal.h"

namespace plumbline::storage {
namespace {

// Connections hold the locks that others wait for only for moments, unless their thread is stopped.
constexpr int kLockWaitMilliseconds = 600'000;
// Twice the size at which a state machine makes a checkpoint.
constexpr std::uint64_t kOverflowBytesMax = 32 << 20;

int bind(sqlite3_stmt* statement, int position, const SqlValue& value) {
  if (const auto* const number = std::get_if<std::int64_t>(&value)) {
    return sqlite3_bind_int64(statement, position, *number);
  }
  // A null pointer would be NULL and not an empty value.
  const auto start = [](BytesView bytes) { return bytes.empty() ? "" : bytes.data(); };
  if (const auto* const text = std::get_if<SqlText>(&value)) {
    return sqlite3_bind_text64(statement, position, start(text->bytes), text->bytes.size(),
                               SQLITE_STATIC, SQLITE_UTF8);
  }
  const BytesView blob = std::get<SqlBlob>(value).bytes;
  return sqlite3_bind_blob64(statement, position, start(blob), blob.size(), SQLITE_STATIC);
}

}  // namespace

std::int64_t SqlRow::number(int column) const { return sqlite3_column_int64(statement_, column); }

BytesView SqlRow::bytes(int column) const {
  const auto* const start = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  return {start, static_cast<std::size_t>(sqlite3_column_bytes(statement_, column))};
}

void Sqlite::Closer::operator()(sqlite3* database) const { sqlite3_close(database); }
void Sqlite::Closer::operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }

Sqlite::~Sqlite() = default;

Status Sqlite::connect(int flags) {
  sqlite3* database = nullptr;
  const int opened =
      sqlite3_open_v2(path_.c_str(), &database, flags | SQLITE_OPEN_NOMUTEX, vfs_.name());
  database_.reset(database);
  if (opened != SQLITE_OK) return status_of(opened, "open");
  sqlite3_extended_result_codes(database, 1);
  sqlite3_busy_timeout(database, kLockWaitMilliseconds);
  // Only checkpoint() changes the database file. Before SQLite 3.51.3, a checkpoint beside a writer
  // can also damage it.
  sqlite3_wal_autocheckpoint(database, 0);
  sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  run("PRAGMA temp_store=MEMORY");
  return status_;
}

Result<std::unique_ptr<Sqlite>> Sqlite::open_reader(World& world, const Sqlite& writer) {
  std::unique_ptr<Sqlite> made(new Sqlite(world, writer.path_, &writer.vfs_));
  if (const Status done = made->connect(SQLITE_OPEN_READONLY); !done) return done.error();
  // In KiB. Each commit of the writer empties this cache, so a larger one would gain little.
  made->run("PRAGMA cache_size=-512");
  return made;
}

Result<std::unique_ptr<Sqlite>> Sqlite::open(World& world, std::string path) {
  auto made = open_writer(world, std::move(path));
  if (!made) return made;
  if (const Status done = (*made)->checkpoint(); !done) return done.error();
  return made;
}

Result<std::unique_ptr<Sqlite>> Sqlite::reopen(World& world, std::string path) {
  if (const Status found = check_database_files(world.disk, path); !found) return found.error();
  auto made = open_writer(world, std::move(path));
  if (!made) return made;
  (*made)->vfs_.allow_overflow(kOverflowBytesMax);
  // A checkpoint that finds no space has synced the log, so the recovered commits are durable too.
  const Status done = (*made)->checkpoint();
  if (!done && done.error().code != Errc::kNoSpace) return done.error();
  return made;
}

Result<std::unique_ptr<Sqlite>> Sqlite::open_writer(World& world, std::string path) {
  std::unique_ptr<Sqlite> made(new Sqlite(world, std::move(path), nullptr));
  const Status opened = made->connect(SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
  if (!opened) return opened.error();
  sqlite3* const database = made->database_.get();
  int reserved = kPageHashBytes;
  sqlite3_file_control(database, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
  made->run("PRAGMA journal_mode=WAL");
  made->run("PRAGMA synchronous=NORMAL");
  made->run("PRAGMA cache_size=-8192");  // KiB
  // Nothing is written before a commit, which then reports a full disk.
  made->run("PRAGMA cache_spill=OFF");
  // This also opens the log of a new database.
  made->run("PRAGMA page_count", {}, [&](const SqlRow& row) {
    made->first_pages_ = static_cast<std::uint64_t>(row.number(0));
  });
  sqlite3_wal_hook(
      database,
      [](void* self, sqlite3*, const char*, int pages) {
        static_cast<Sqlite*>(self)->log_pages_ = static_cast<std::uint64_t>(pages);
        return SQLITE_OK;
      },
      made.get());
  if (!made->status_) return made->status_.error();
  return made;
}

sqlite3_stmt* Sqlite::prepare(const char* sql) {
  auto& statement = statements_[sql];
  if (statement != nullptr) return statement.get();
  sqlite3_stmt* made = nullptr;
  status_ = status_of(sqlite3_prepare_v2(database_.get(), sql, -1, &made, nullptr), sql);
  statement.reset(made);
  return made;
}

void Sqlite::run(const char* sql, std::initializer_list<SqlValue> values, const Visit& visit) {
  if (!status_) return;
  sqlite3_stmt* const statement = prepare(sql);
  if (!status_) return;
  int position = 0;
  int done = SQLITE_OK;
  for (const SqlValue& value : values) {
    if (done == SQLITE_OK) done = bind(statement, ++position, value);
  }
  if (done == SQLITE_OK) {
    while ((done = sqlite3_step(statement)) == SQLITE_ROW) {
      if (visit) visit(SqlRow(statement));
    }
  }
  if (done != SQLITE_DONE) status_ = status_of(done, sql);
  sqlite3_reset(statement);
}

void Sqlite::stop_on(const Cancellation& cancellation) {
  constexpr int kInstructionsPerSlice = 200;
  cancellation_ = cancellation;
  if (!cancellation.has_client()) return;
  sqlite3_progress_handler(
      database_.get(), kInstructionsPerSlice,
      [](void* asked) { return static_cast<Cancellation*>(asked)->is_cancelled() ? 1 : 0; },
      &cancellation_);
}

std::uint64_t Sqlite::cached_bytes() const {
  int bytes = 0;
  int most = 0;
  sqlite3_db_status(database_.get(), SQLITE_DBSTATUS_CACHE_USED, &bytes, &most, /*resetFlg=*/0);
  return static_cast<std::uint32_t>(bytes);
}

Status Sqlite::commit() {
  run("COMMIT");
  if (status_ || status_.error().code != Errc::kNoSpace) return status_;
  // SQLite has taken the transaction back in most cases.
  if (sqlite3_get_autocommit(database_.get()) == 0) {
    sqlite3_exec(database_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
  }
  return std::exchange(status_, {});
}

Status Sqlite::spill_during(const std::function<Status()>& transaction) {
  if (Status begun = vfs_.wal().begin_spilling(); !begun) return begun;
  // These take effect when they are prepared, so they cannot be kept as statements.
  sqlite3_exec(database_.get(), "PRAGMA cache_spill=ON", nullptr, nullptr, nullptr);
  Status done = transaction();
  if (!status_) done = commit();  // which takes the transaction back
  sqlite3_exec(database_.get(), "PRAGMA cache_spill=OFF", nullptr, nullptr, nullptr);
  vfs_.wal().end_spilling();
  return done;
}

Status Sqlite::checkpoint() {
  if (!status_) return status_;
  const int done = sqlite3_wal_checkpoint_v2(database_.get(), "main", SQLITE_CHECKPOINT_TRUNCATE,
                                             nullptr, nullptr);
  const Status status = status_of(done, "checkpoint");
  if (status) log_pages_ = 0;
  if (!status && status.error().code != Errc::kNoSpace) status_ = status;
  return status;
}

Status Sqlite::status_of(int code, const char* what) {
  const std::optional<Error> problem = vfs_.take_problem();
  const int kind = code & 0xff;
  if (kind == SQLITE_OK || kind == SQLITE_DONE) return {};
  const std::string where = "SQLite database " + path_ + ": ";
  if (problem && problem->code == Errc::kCorrupt) return *problem;
  if (problem) return Error{problem->code, where + problem->message(), true};
  if (kind == SQLITE_INTERRUPT) return abandoned();
  const bool is_damaged = kind == SQLITE_CORRUPT || kind == SQLITE_NOTADB;
  const char* const reason = database_ ? sqlite3_errmsg(database_.get()) : sqlite3_errstr(code);
  return Error{is_damaged ? Errc::kCorrupt : Errc::kInvalid, where + what + ": " + reason, true};
}

}  // namespace plumbline::storage
