#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/storage/name_note.h"
#include "nodes/world/disk.h"

struct sqlite3_mutex;

namespace plumbline::storage {

class SqliteFile;

// A write that the disk loses leaves an older page with a valid hash. To notice that, this keeps a
// part of the hash of each page of a file. Any threads may call is_outdated() while one writes.
class PageHashes {
 public:
  PageHashes();

  // Pages are counted from 0.
  void note(std::size_t number, BytesView page);
  bool is_outdated(std::size_t number, BytesView page) const;

 protected:
  std::unique_ptr<sqlite3_mutex, void (*)(sqlite3_mutex*)> mutex_;
  Bytes hashes_;  // four bytes for each page; zeros if it is unknown
};

// The hashes of a database, which outlast a restart. A file has their list, and the name of another
// has their sum. A checkpoint changes the pages, then the sum, then the list:
//
//   a crash            pages  sum  list  a start takes the hashes from
//   among the pages    mixed  old  old   the list; SQLite's log has the changed pages
//   before the list    new    new  old   the pages
//   after the list     new    new  new   the list
//
// So one of the two always matches the sum, unless the disk has lost or damaged something.
class StoredHashes final : public PageHashes {
 public:
  StoredHashes(Disk& disk, const std::string& path)
      : disk_(disk), path_(path), sum_(disk, path + "-sum-") {}

  // Nothing is stored without this call. `is_foreign`: a program that keeps no hashes may have
  // changed the database. Errors: kCorrupt if neither the list nor the pages match the sum.
  Status load(SqliteFile& database, bool is_foreign);
  // Call it before a page is written.
  Status store_list();
  // REQUIRES: the database is synced, has so many pages, and has no reader.
  Status store_sum_and_list(std::size_t pages);

 private:
  std::string compute_sum() const;
  Status read_from_pages(SqliteFile& database);

  Disk& disk_;
  const std::string path_;  // of the database
  NameNote sum_;
  bool is_loaded_ = false;
  bool list_is_durable_ = false;
};

}  // namespace plumbline::storage
