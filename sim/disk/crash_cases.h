#pragma once

#include <cstdint>
#include <vector>

#include "sim/disk/crash_states.h"
#include "sim/disk/disk_state.h"

// A small choice of the disks that a loss of power can leave, for checking each moment of a run.
namespace plumbline::sim {

// What one loss of power takes from a disk. By default it takes nothing.
struct CrashCase {
  struct Bytes {
    std::uint64_t file;  // Inode::id()
    // The unsynced sectors in this range of bytes keep their old contents.
    std::uint64_t from = 0;
    std::uint64_t to = UINT64_MAX;
    // The file grows at most to this size. With 0, its size is the durable one.
    std::uint64_t size_max = 0;
  };
  // The changes of the journal with these numbers are lost. Under the rules of Linux, the range has
  // no end.
  std::uint64_t changes_from = UINT64_MAX;
  std::uint64_t changes_to = UINT64_MAX;
  std::vector<Bytes> files = {};
};

// The first case loses nothing, and small losses come before large ones:
// - For each unsynced file: all its bytes, with its size or without; a hole or a cut at a page; a
//   torn first or last sector.
// - For each unsynced change of names: that change and all later ones, with all unsynced bytes or
//   without; under the rules of POSIX also that change alone.
// Of more than kCrashChoicesMax files, pages or changes, it takes the first, the last few, and some
// in between. Different cases may leave equal disks.
std::vector<CrashCase> list_crash_cases(const DiskState& disk);
inline constexpr std::size_t kCrashChoicesMax = 8;

// The power goes. REQUIRES: the case is one for this disk, or loses a part of what one does.
Losses lose_unsynced(DiskState& disk, const CrashCase& lost);

// Covers names, modes, sizes and bytes.
std::uint64_t hash_files(const DiskState& disk);

}  // namespace plumbline::sim
