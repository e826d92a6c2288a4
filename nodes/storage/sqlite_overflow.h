#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "nodes/storage/sqlite_pages.h"

struct sqlite3_mutex;

namespace plumbline::storage {

// A file whose end may wait in memory while the disk is full. So a node that starts on a full disk
// can apply its Raft log again, and serve reads.
//
// REQUIRES: after a write, the bytes after its end are not read before they are written again.
class OverflowingFile : public SqliteFile {
 public:
  using SqliteFile::SqliteFile;
  ~OverflowingFile() override;
  OverflowingFile(const OverflowingFile&) = delete;
  OverflowingFile& operator=(const OverflowingFile&) = delete;

  // From now on, a write ends with kNoSpace only if more bytes than these would wait.
  void allow_overflow(std::size_t bytes) { bytes_max_ = bytes; }

  // REQUIRES: the bytes are a part of one write.
  Result<std::size_t> read(std::uint64_t offset, std::span<char> into) override;
  Status write(std::uint64_t offset, BytesView bytes) override;
  // Errors: kNoSpace while bytes wait.
  Status sync() override;

 protected:
  // Never holds the bytes in memory, and keeps those after them. REQUIRES: no bytes wait.
  Status write_in_place(std::uint64_t offset, BytesView bytes) {
    return SqliteFile::write(offset, bytes);
  }

 private:
  static sqlite3_mutex* make_mutex();
  // Replaces what waits from `offset` on.
  void hold(std::uint64_t offset, BytesView bytes);

  sqlite3_mutex* const mutex_ = make_mutex();  // for changes of the next two, and for readers
  std::uint64_t waiting_at_ = 0;
  Bytes waiting_;
  std::size_t bytes_max_ = 0;
};

}  // namespace plumbline::storage
