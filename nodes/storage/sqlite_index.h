#pragma once

#include <array>
#include <cstddef>
#include <vector>

struct sqlite3_mutex;

namespace plumbline::storage {

// The memory and the locks that the connections to one database share, for the index of its
// write-ahead log. All connections are in one process, so the memory is on the heap. Thread-safe.
class WalIndex {
 public:
  enum class Lock : unsigned char { kNone, kShared, kExclusive };
  static constexpr std::size_t kLocks = 8;
  using Held = std::array<Lock, kLocks>;  // by one connection

  WalIndex();
  ~WalIndex();
  WalIndex(const WalIndex&) = delete;
  WalIndex& operator=(const WalIndex&) = delete;

  // A new region is filled with zeros. nullptr: it does not exist, and `extend` is false.
  char* map_region(std::size_t number, std::size_t bytes, bool extend);
  // Changes `count` locks from `first` on. False: another connection is in the way, and nothing has
  // changed.
  bool change_locks(Held& held, std::size_t first, std::size_t count, Lock wanted);

 private:
  sqlite3_mutex* const mutex_;
  std::vector<std::vector<char>> regions_;
  std::array<int, kLocks> holders_{};
  std::array<bool, kLocks> is_exclusive_{};  // if it has a holder
};

}  // namespace plumbline::storage
