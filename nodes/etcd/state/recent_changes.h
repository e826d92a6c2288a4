#pragma once

#include <cstdint>
#include <deque>
#include <memory>

#include "nodes/etcd/state/read_ahead.h"

namespace plumbline::etcd {

// The records of the latest changes. After a compaction, each write reads a few of them to erase
// what they have replaced, and would otherwise wait for a table.
class RecentChanges {
 public:
  RecentChanges() = default;
  // The store has no change of revision `first` or later yet.
  RecentChanges(Revision first, std::uint64_t bytes_max) : first_(first), bytes_max_(bytes_max) {}

  void add(BytesView key, BytesView record);
  void keep_attempt() { of_attempt_ = 0; }
  void drop_attempt();
  // The store has erased these.
  void forget_before(mvcc::Position at);
  // As Backend::cursor_for_changes() of `owner`. Null if some of these changes are not here.
  std::unique_ptr<mvcc::Cursor> cursor(Revision first, const mvcc::Backend& owner) const;

 private:
  class Place;
  void forget_first();

  Revision first_{~std::uint64_t{0}};
  std::uint64_t bytes_max_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t of_attempt_ = 0;
  std::deque<KnownRecord> records_;
};

}  // namespace plumbline::etcd
