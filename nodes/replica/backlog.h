#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "nodes/base/result.h"
#include "nodes/raft/types.h"
#include "nodes/world/disk.h"

namespace plumbline::replica {

// Committed entries that a leader has cut from its log, and that one follower still needs. They
// wait in files, so they may exceed any budget of memory. The files are not synced, because only
// this start of the node reads them.
//
// add() may be called at any time, and the functions with a Yield by one fiber.
//
// Invariant: the batches are in the order of the log, and those that are written come first.
class Backlog {
 public:
  static constexpr const char* kDirectory = "backlog";
  // At a start.
  static Status remove_all(Yield& yield, Disk& disk);

  // The names of its files begin with `name`. A file is removed when no entry in it is needed, and
  // has about `file_bytes`.
  Backlog(Disk& disk, std::string name, std::uint64_t file_bytes);

  // The entries of an append. REQUIRES: there are some, and they come after those that it has.
  void add(raft::Message append);
  // Moves the batches from memory to the disk. After an error, only clear() may be called.
  Status write(Yield& yield);
  // An append with the entries after `index`, up to the end of their batch. Errors: those of the
  // disk, and kCorrupt. REQUIRES: it has the entry after `index`.
  Result<raft::Message> read(Yield& yield, LogIndex index);
  // The entries up to this one are not needed any more.
  void drop_through(Yield& yield, LogIndex index);
  // Also those that are added meanwhile.
  void clear(Yield& yield) { drop_through(yield, LogIndex(UINT64_MAX)); }

  // About the size of the entries after `index`.
  std::uint64_t bytes_after(LogIndex index) const;

 private:
  struct Part {
    std::string path;
    std::unique_ptr<File> file;
    std::uint64_t bytes = 0;
    LogIndex last;
  };
  struct Batch {
    LogIndex last;
    std::uint64_t before = 0;  // the sizes of the entries of all earlier batches
    File* file = nullptr;
    std::uint64_t offset = 0;
    std::uint32_t bytes = 0;
    std::uint32_t checksum = 0;
  };

  std::deque<Batch>::const_iterator batch_after(LogIndex index) const;
  Status begin_part(Yield& yield);

  Disk& disk_;
  const std::string name_;
  const std::uint64_t file_bytes_;
  std::deque<Part> parts_;
  std::deque<Batch> batches_;
  std::deque<raft::Message> unwritten_;  // of the last batches
  std::uint64_t added_bytes_ = 0;
  std::uint64_t parts_begun_ = 0;
};

// What an entry counts for in a backlog, and on a link.
inline std::uint64_t weight_of(const raft::Entry& entry) { return entry.payload.size() + 8; }

}  // namespace plumbline::replica
