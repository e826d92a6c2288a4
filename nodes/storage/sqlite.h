#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/storage/sqlite_vfs.h"
#include "nodes/world/world.h"

struct sqlite3;
struct sqlite3_stmt;

namespace plumbline::storage {

struct SqlText {
  BytesView bytes;  // UTF-8
};
struct SqlBlob {
  BytesView bytes;
};
using SqlValue = std::variant<std::int64_t, SqlText, SqlBlob>;

// The columns of a row, from 0. Views are good until the next row.
class SqlRow {
 public:
  explicit SqlRow(sqlite3_stmt* statement) : statement_(statement) {}
  std::int64_t number(int column) const;
  BytesView bytes(int column) const;  // of a text or a blob

 private:
  sqlite3_stmt* statement_;
};

// One connection to a SQLite database on the node's disk, with a write-ahead log of its own (WAL).
//
// After a loss of power, the database is as after some commit, and not before the last checkpoint.
// All functions block the thread for the disk, and one thread at a time may call them.
//
// An error is kept: from then on run() does nothing, and status() has the reason.
class Sqlite {
 public:
  // Opens the one connection that writes and checkpoints.
  static Result<std::unique_ptr<Sqlite>> open(World& world, std::string path);
  // The same for a database that must exist, also on a full disk. Commits then wait in memory, up
  // to a limit, and checkpoint() reports the lack of space.
  static Result<std::unique_ptr<Sqlite>> reopen(World& world, std::string path);
  // Opens a connection that reads what `writer` has committed, also while another thread uses that.
  static Result<std::unique_ptr<Sqlite>> open_reader(World& world, const Sqlite& writer);
  ~Sqlite();
  Sqlite(const Sqlite&) = delete;
  Sqlite& operator=(const Sqlite&) = delete;

  using Visit = std::function<void(const SqlRow&)>;
  // Executes one statement, and shows its rows. `sql` must be a literal; `values` stand for its
  // "?".
  void run(const char* sql, std::initializer_list<SqlValue> values = {}, const Visit& visit = {});
  // Soon after the cancellation, a statement ends with the error abandoned().
  void stop_on(const Cancellation& cancellation);
  const Status& status() const { return status_; }
  // The caller has found a row that it cannot decode.
  void report_damage(const std::string& what) {
    if (status_) status_ = Error{Errc::kCorrupt, "SQLite database " + path_ + ": " + what};
  }

  // Ends the transaction that run("BEGIN") has begun. After kNoSpace, which is not kept, the
  // transaction has had no effect, and another one may begin.
  Status commit();
  // Runs a whole transaction that may change more pages than fit into memory. They go to the log
  // before the commit, so any statement may find the disk full. kNoSpace is as after commit().
  Status spill_during(const std::function<Status()>& transaction);
  // Makes all commits durable in the database file itself, which does not change until the next
  // checkpoint. After kNoSpace, which is not kept, it can be repeated. REQUIRES: no connection is
  // in a transaction.
  Status checkpoint();
  // Of the database, after the last commit.
  std::uint64_t page_count() const { return std::max(first_pages_, vfs_.committed_pages()); }
  // Of commits since the last checkpoint.
  std::uint64_t log_pages() const { return log_pages_; }
  // The memory for pages, including all that this transaction has changed.
  std::uint64_t cached_bytes() const;
  const std::string& path() const { return path_; }
  PageFile& pages() { return vfs_.pages(); }

 private:
  struct Closer {
    void operator()(sqlite3* database) const;
    void operator()(sqlite3_stmt* statement) const;
  };

  Sqlite(World& world, std::string path, const SqliteVfs* writer)
      : path_(std::move(path)), vfs_(world, path_, writer) {}
  static Result<std::unique_ptr<Sqlite>> open_writer(World& world, std::string path);
  Status connect(int flags);
  sqlite3_stmt* prepare(const char* sql);
  Status status_of(int code, const char* what);

  std::string path_;
  SqliteVfs vfs_;
  std::unique_ptr<sqlite3, Closer> database_;
  std::map<std::string_view, std::unique_ptr<sqlite3_stmt, Closer>> statements_;
  Status status_;
  Cancellation cancellation_;
  std::uint64_t first_pages_ = 0;  // when it was opened
  std::uint64_t log_pages_ = 0;
};

}  // namespace plumbline::storage
