#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "nodes/service/watch/event.h"

namespace plumbline::watch {

// Which events to read, from the shared ones or from the store's history.
struct Reading {
  Selection selection;
  Position from;
  Revision until;  // the last revision to read
  // A page ends before the event with which it would exceed this, but has at least one event.
  std::size_t bytes = 0;
  // A page may end within a revision. Otherwise it is as long as it must be to contain all of it.
  bool splits_revisions = false;
};

// Consecutive events of a selection.
struct Page {
  std::vector<Event> events;
  Position next;  // no selected event lies between the last one and this position

  // The rest of the last revision follows in the next page.
  bool ends_within_revision() const {
    return !events.empty() && events.back().revision == next.revision;
  }
};

// Decides where a page ends.
class PageBuilder {
 public:
  explicit PageBuilder(const Reading& reading) : reading_(reading) {}

  // Takes the next selected event. False: the page is full, and ends before this event.
  bool add(Event event) {
    if (!reading_.selection.previous) event.previous = Blob();
    const std::size_t bytes = bytes_ + event.bytes();
    const bool may_end = !events_.empty() &&
                         (reading_.splits_revisions || event.revision != events_.back().revision);
    if (may_end && bytes > reading_.bytes) return false;
    bytes_ = bytes;
    events_.push_back(std::move(event));
    return true;
  }
  Page end(Position next) { return {std::move(events_), next}; }

 private:
  const Reading& reading_;
  std::vector<Event> events_;
  std::size_t bytes_ = 0;
};

}  // namespace plumbline::watch
