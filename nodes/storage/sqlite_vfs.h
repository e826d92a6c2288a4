#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "nodes/world/world.h"

namespace plumbline::storage {

class PageFile;
class WalFile;

// Lets one connection of SQLite use the files of a node. The connection is opened with name(), and
// closed before this is destroyed. SQLite blocks the thread for the disk.
class SqliteVfs {
 public:
  // For the database `path`. `writer` belongs to the connection that has opened this database
  // before, and is nullptr for that one. The world outlives this.
  SqliteVfs(World& world, std::string_view path, const SqliteVfs* writer);
  ~SqliteVfs();
  SqliteVfs(const SqliteVfs&) = delete;
  SqliteVfs& operator=(const SqliteVfs&) = delete;

  const char* name() const;
  // REQUIRES: the database is open.
  PageFile& pages();
  WalFile& wal();
  // See OverflowingFile, for the write-ahead log. REQUIRES: the database is open.
  void allow_overflow(std::uint64_t bytes);
  // The size of the database that the last commit has written to the log; 0 before the first one.
  std::uint64_t committed_pages() const;
  // What the disk has reported since the last call of this function; SQLite only has a number for
  // it.
  std::optional<Error> take_problem();

 private:
  struct Registered;
  std::unique_ptr<Registered> registered_;
};

}  // namespace plumbline::storage
