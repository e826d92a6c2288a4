#pragma once

#include <cstdint>

#include "sim/linux/files/real_file.h"

namespace plumbline::supervisor {

// The blocks and the inode numbers of a host's disk. A value without I/O.
//
// Invariants: used() is the sum of FileRecord::blocks over the files on the disk. No two of them
// have the same number.
class DiskSpace {
 public:
  std::int64_t capacity = 0;
  bool is_full = false;  // by a fault

  std::int64_t used() const { return used_; }
  std::int64_t free_bytes() const;
  // How many bytes of [from, to) the file can store, counted from the first.
  std::int64_t count_fitting(const FileRecord& file, std::int64_t from, std::int64_t to) const;
  // For each block that has a byte of the range. It may exceed the capacity.
  void take(FileRecord& file, std::int64_t from, std::int64_t to, bool is_preallocated = false);
  // Only for the blocks that lie wholly in the range.
  void give_back(FileRecord& file, std::int64_t from, std::int64_t to = kFileBytesMax);
  // The blocks from `from` on move to `to`, and replace those there.
  void shift(FileRecord& file, std::int64_t from, std::int64_t to);

  // `wanted` if that is free. Otherwise the lowest free number: like ext4, it reuses them at once.
  std::uint64_t take_number(std::uint64_t wanted = 0);
  void give_back_number(std::uint64_t number);

 private:
  std::int64_t used_ = 0;
  boost::icl::interval_set<std::uint64_t, std::less, boost::icl::right_open_interval<std::uint64_t>>
      numbers_;
};

}  // namespace plumbline::supervisor
