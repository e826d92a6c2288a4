#include "sim/linux/files/disk_space.h"

#include <algorithm>

#include "nodes/base/assert.h"

namespace plumbline::supervisor {
namespace {

// The machine's files in the same folders keep their numbers, which are far lower.
constexpr std::uint64_t kFirstInodeNumber = 1'000'000'000;

Blocks::interval_type blocks_around(std::int64_t from, std::int64_t to) {
  return {from - from % kBlockBytes, round_to_blocks(to)};
}

std::int64_t bytes_in(const Blocks& blocks) {
  return static_cast<std::int64_t>(boost::icl::length(blocks));
}

}  // namespace

std::int64_t DiskSpace::free_bytes() const {
  return is_full || used_ > capacity ? 0 : (capacity - used_) / kBlockBytes * kBlockBytes;
}

std::int64_t DiskSpace::count_fitting(const FileRecord& file, std::int64_t from,
                                      std::int64_t to) const {
  const auto range = blocks_around(from, to);
  std::int64_t left = free_bytes();
  if (range.upper() - range.lower() <= left) return to - from;
  for (const auto& hole : Blocks(range) - (file.blocks & range)) {
    if (hole.upper() - hole.lower() > left) return std::max(hole.lower() + left, from) - from;
    left -= hole.upper() - hole.lower();
  }
  return to - from;
}

void DiskSpace::take(FileRecord& file, std::int64_t from, std::int64_t to, bool is_preallocated) {
  if (from >= to) return;
  const auto range = blocks_around(from, to);
  if (is_preallocated) file.preallocated += range;
  if (boost::icl::contains(file.blocks, range)) return;
  used_ += range.upper() - range.lower() - bytes_in(file.blocks & range);
  file.blocks += range;
}

void DiskSpace::give_back(FileRecord& file, std::int64_t from, std::int64_t to) {
  const Blocks::interval_type range(round_to_blocks(from), to - to % kBlockBytes);
  used_ -= bytes_in(file.blocks & range);
  PLUMB_ASSERT(used_ >= 0);
  file.blocks -= range;
  file.preallocated -= range;
}

void DiskSpace::shift(FileRecord& file, std::int64_t from, std::int64_t to) {
  PLUMB_ASSERT(from % kBlockBytes == 0 && to % kBlockBytes == 0);
  const Blocks::interval_type rest(from, kFileBytesMax);
  const Blocks moved = file.blocks & rest, preallocated = file.preallocated & rest;
  give_back(file, std::min(from, to));
  for (const auto& one : moved) take(file, one.lower() - from + to, one.upper() - from + to);
  for (const auto& one : preallocated)
    take(file, one.lower() - from + to, one.upper() - from + to, /*is_preallocated=*/true);
}

std::uint64_t DiskSpace::take_number(std::uint64_t wanted) {
  if (wanted == 0 || boost::icl::contains(numbers_, wanted)) {
    const auto first = numbers_.find(kFirstInodeNumber);
    wanted = first == numbers_.end() ? kFirstInodeNumber : first->upper();
  }
  numbers_ += wanted;
  return wanted;
}

void DiskSpace::give_back_number(std::uint64_t number) {
  PLUMB_ASSERT(boost::icl::contains(numbers_, number));
  numbers_ -= number;
}

}  // namespace plumbline::supervisor
