#include "nodes/service/watch/recent_events.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::watch {

void RecentEvents::add(std::vector<Event> events) {
  PLUMB_ASSERT(!events.empty() && events.front().revision > last_);
  last_ = events.front().revision;
  for (Event& event : events) {
    bytes_ += event.bytes();
    events_.push_back(std::move(event));
  }
  while (bytes_ > bytes_max_) drop_first_revision();
}

void RecentEvents::restart_after(Revision revision) {
  events_.clear();
  bytes_ = 0;
  last_ = revision;
  first_ = revision.next();
}

void RecentEvents::drop_first_revision() {
  const Revision dropped = events_.front().revision;
  while (!events_.empty() && events_.front().revision == dropped) {
    bytes_ -= events_.front().bytes();
    events_.pop_front();
  }
  first_ = dropped.next();
}

Page RecentEvents::read(const Reading& reading) const {
  PageBuilder page(reading);
  auto event =
      std::lower_bound(events_.begin(), events_.end(), reading.from.revision,
                       [](const Event& one, Revision revision) { return one.revision < revision; });
  Position at{event == events_.end() ? reading.from.revision : event->revision, 0};
  for (; event != events_.end() && event->revision <= reading.until; ++event) {
    at = event->revision == at.revision ? at : Position{event->revision, 0};
    const bool selected =
        at >= reading.from && reading.selection.selects(event->key.view(), event->deleted);
    if (selected && !page.add(*event)) return page.end(at);
    ++at.sub;
  }
  return page.end({reading.until.next(), 0});
}

}  // namespace plumbline::watch
