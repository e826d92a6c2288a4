#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "nodes/storage/sqlite_overflow.h"

namespace plumbline::storage {

// SQLite's write-ahead log: a header, and then frames, each a head and a page
// (https://sqlite.org/fileformat.html#the_write_ahead_log).
//
// Pages get their hashes here already. SQLite checks the log only when it opens the database, and
// the program `sqlite3` copies the log into the database when it closes that.
//
// REQUIRES: SQLite writes frames only in commits, except while it is spilling.
class WalFile final : public OverflowingFile {
 public:
  using OverflowingFile::OverflowingFile;
  // Call it before SQLite reads the log, because SQLite takes damage for the end of the log.
  // Errors: kCorrupt if the database needs frames that are damaged.
  Status check_synced_frames();
  Result<std::size_t> read(std::uint64_t offset, std::span<char> into) override;
  // The frames of a small commit reach the disk in one call.
  Status write(std::uint64_t offset, BytesView bytes) override;
  Status sync() override;
  // Empties the log, durably.
  Status truncate(std::uint64_t size) override;
  std::uint32_t committed_pages() const { return committed_pages_; }

  // Between two transactions. In the next one, SQLite may write frames early, read them and write
  // them again. Errors: kNoSpace while earlier bytes wait for space.
  Status begin_spilling();
  void end_spilling() { is_spilling_ = false; }

 private:
  // A place between two frames, with SQLite's checksum of all before it.
  struct End {
    std::uint64_t offset = 0;
    std::uint32_t first = 0;
    std::uint32_t second = 0;

    void add_to_sum(BytesView bytes);
    // Goes to the end of this frame, and stores the checksum in it.
    void pass(char* frame);
  };

  Result<std::uint64_t> find_last_commit();
  Status note_synced(std::uint64_t bytes);
  Status continue_at(std::uint64_t offset);
  Status finish_frame();
  Status spill(std::uint64_t offset, BytesView bytes);
  Status commit_spilled(std::uint64_t end, std::uint32_t pages);

  std::uint64_t salt_ = 0;  // distinguishes frames from those of earlier logs in this file
  End committed_;
  std::uint64_t noted_bytes_ = 0;      // by note_synced()
  std::uint32_t committed_pages_ = 0;  // of the database
  End end_;
  Bytes unwritten_;
  bool is_spilling_ = false;
};

}  // namespace plumbline::storage
