#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/service/watch/event.h"
#include "nodes/service/watch/page.h"

namespace plumbline::watch {

// The newest events of a store, which all watchers share.
//
// Suppose that revisions 5 to 7 are here, and revision 8 exceeds the limit by one byte. All events
// of revision 5 are dropped, and first() becomes 6. A watcher at 5 must now read the store's
// history. If a part of revision 5 stayed, that watcher could take it for the whole revision.
class RecentEvents {
 public:
  // `bytes_max`: older events are dropped when all exceed this.
  explicit RecentEvents(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // The events of one revision, in their order. REQUIRES: it is later than last().
  void add(std::vector<Event> events);
  // Drops all. The events up to this revision are only in the store's history.
  void restart_after(Revision revision);

  Revision first() const { return first_; }  // all events from this revision on are here
  Revision last() const { return last_; }
  // REQUIRES: first() <= from.revision, until <= last().
  Page read(const Reading& reading) const;

 private:
  // Watchers that lag skip the blocks that have none of their keys. The first one sorts a block.
  static constexpr std::size_t kBlockEvents = 256;

  void drop_first_revision();
  std::size_t index_of(Revision revision) const;  // of its first event, or of a later one
  // REQUIRES: a complete block begins at this index.
  bool block_has(std::size_t first, const KeyRange& keys) const;

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::deque<Event> events_;
  std::uint64_t dropped_ = 0;                                          // events before these
  mutable std::map<std::uint64_t, std::vector<std::uint8_t>> orders_;  // by their first events
  Revision first_{1};
  Revision last_;
};

}  // namespace plumbline::watch
