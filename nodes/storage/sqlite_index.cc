#include "nodes/storage/sqlite_index.h"

#include <sqlite3.h>

#include "nodes/base/assert.h"

namespace plumbline::storage {

static_assert(WalIndex::kLocks == SQLITE_SHM_NLOCK);

WalIndex::WalIndex() : mutex_(sqlite3_mutex_alloc(SQLITE_MUTEX_FAST)) {
  PLUMB_ASSERT(mutex_ != nullptr);
}

WalIndex::~WalIndex() { sqlite3_mutex_free(mutex_); }

char* WalIndex::map_region(std::size_t number, std::size_t bytes, bool extend) {
  sqlite3_mutex_enter(mutex_);
  while (extend && regions_.size() <= number) regions_.emplace_back(bytes);
  char* const region = number < regions_.size() ? regions_[number].data() : nullptr;
  sqlite3_mutex_leave(mutex_);
  return region;
}

bool WalIndex::change_locks(Held& held, std::size_t first, std::size_t count, Lock wanted) {
  sqlite3_mutex_enter(mutex_);
  const auto others = [&](std::size_t i) { return holders_[i] - (held[i] == Lock::kNone ? 0 : 1); };
  bool is_free = true;
  for (std::size_t i = first; wanted != Lock::kNone && i < first + count; ++i) {
    if (others(i) > 0 && (wanted == Lock::kExclusive || is_exclusive_[i])) is_free = false;
  }
  for (std::size_t i = first; is_free && i < first + count; ++i) {
    holders_[i] = others(i) + (wanted == Lock::kNone ? 0 : 1);
    held[i] = wanted;
    if (wanted != Lock::kNone) is_exclusive_[i] = wanted == Lock::kExclusive;
  }
  sqlite3_mutex_leave(mutex_);
  return is_free;
}

}  // namespace plumbline::storage
