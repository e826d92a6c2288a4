#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/disk/disk_state.h"

// What a loss of power can leave of a disk. docs/testing/simulated-disk.md has the rules.
namespace plumbline::sim {

// The decisions of one loss of power. Each is asked for at most once.
class CrashChoices {
 public:
  virtual ~CrashChoices() = default;

  // Under the rules of Linux: how many of `count` changes survive; an index into `sizes`, which
  // ascend.
  virtual std::uint64_t count_surviving(std::uint64_t count) = 0;
  virtual std::size_t choose_size(const Inode& file, const std::vector<std::uint64_t>& sizes) = 0;
  // Under those of POSIX: whether the change with this hash survives; one of
  // Inode::unsynced_sizes(), or any size between them.
  virtual bool survives(std::uint64_t change) = 0;
  virtual bool name_survives(const NameChange& change);
  virtual std::uint64_t choose_any_size(const Inode& file) = 0;

  // For each dirty sector of a file that is left with `size` bytes. Under the rules of Linux, kTorn
  // counts as kNew.
  virtual SectorFate choose_fate(const Inode& file, std::uint64_t size, std::uint64_t sector,
                                 std::uint32_t versions) = 0;
};

struct Losses {
  struct Bytes {
    std::string path;
    std::uint64_t from;
    std::uint64_t to;
  };
  std::vector<Bytes> bytes;
  std::vector<NameChange> names;
  // Paths.
  std::vector<std::string> truncations;
  std::vector<std::string> attributes;
};

// The power goes. Afterwards all of `disk` is durable.
Losses lose_unsynced(DiskState& disk, CrashChoices& choices);

// Calls `visit` with each disk that a loss of power could leave of `disk` now, until it returns
// false. Equal disks may come more than once. The number of calls grows exponentially with the
// unsynced sectors. Of what POSIX allows, it leaves out torn sectors and the sizes that no call has
// set. Returns whether all disks were visited.
bool for_each_crash_state(const DiskState& disk, const std::function<bool(DiskState)>& visit);

}  // namespace plumbline::sim
