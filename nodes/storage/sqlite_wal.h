#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "nodes/storage/name_note.h"
#include "nodes/storage/sqlite_hashes.h"
#include "nodes/storage/sqlite_overflow.h"

namespace plumbline::storage {

// Whether the header of the log of the database `path` has the mark of WalFile. It has not after
// the program `sqlite3` or a release before 0.4.0 has made a checkpoint.
Result<bool> has_own_log(Disk& disk, const std::string& path);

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
  // Call it after that.
  Status write_unsynced_frames_again();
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
    void store_sum(char* into) const;
  };

  Result<std::uint64_t> find_last_commit();
  std::uint64_t synced_bytes() const;
  Status note_synced(std::uint64_t bytes);
  Status begin_log(BytesView header);
  Status check_frame(std::uint64_t offset, const char* frame) const;
  void seal_frame(std::uint64_t offset, char* frame);
  Status continue_at(std::uint64_t offset);
  Status finish_frame();
  Status spill(std::uint64_t offset, BytesView bytes);
  Status commit_spilled(std::uint64_t end, std::uint32_t pages);

  std::uint64_t salt_ = 0;  // distinguishes frames from those of earlier logs in this file
  End committed_;
  NameNote note_{disk_, path_ + "-synced-"};
  bool is_dropped_ = false;            // SQLite must not recover what the file had at the start
  PageHashes frames_;                  // SQLite's checksums cover those of earlier starts
  std::uint32_t committed_pages_ = 0;  // of the database
  End end_;
  Bytes unwritten_;
  bool is_spilling_ = false;
  // By frame, the bytes before its salt. They are not read back, because a write may be lost.
  std::vector<std::uint64_t> spilled_heads_;
};

}  // namespace plumbline::storage
