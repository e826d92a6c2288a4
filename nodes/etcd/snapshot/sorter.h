#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "nodes/world/disk.h"

namespace plumbline::etcd {

// An external merge sort of byte strings. Those that exceed the memory go to a file, whose name is
// removed at once. If the disk is full, they stay in memory. It blocks the thread.
//
// Errors: those of the disk; kIo if the file returns other bytes than it was given.
class Sorter {
 public:
  // REQUIRES: no other sorter has this path.
  Sorter(Disk& disk, std::string path, std::size_t memory_bytes)
      : disk_(disk), path_(std::move(path)), memory_bytes_(memory_bytes) {}

  // REQUIRES: rewind() was not called.
  Status add(Bytes item);

  // Goes to the least item.
  Status rewind();
  bool has_next() const { return !heads_.empty(); }
  // REQUIRES: has_next().
  Result<Bytes> next();

 private:
  // Items with their lengths.
  struct Block {
    Bytes bytes;  // empty if they are in the file
    std::uint64_t offset = 0;
    std::size_t size = 0;
    std::uint32_t checksum = 0;
  };
  struct Run {
    std::vector<Block> blocks;
    std::size_t next_block = 0;
    Bytes current;
    std::size_t at = 0;  // in `current`
  };
  using Head = std::pair<Bytes, std::size_t>;  // the next item of the run with this index

  void end_run();
  Status open_file();
  Status move_to_file(Block& block);
  Result<Bytes> load(const Block& block);
  Status advance(std::size_t index);

  Disk& disk_;
  const std::string path_;
  const std::size_t memory_bytes_;
  std::unique_ptr<File> file_;
  std::uint64_t file_bytes_ = 0;
  std::vector<Bytes> unsorted_;
  std::size_t unsorted_bytes_ = 0;
  std::vector<Run> runs_;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads_;
};

}  // namespace plumbline::etcd
