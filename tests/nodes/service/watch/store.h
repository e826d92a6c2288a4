#pragma once

#include <string>
#include <utility>
#include <vector>

#include "nodes/base/assert.h"
#include "nodes/service/watch/watches.h"

namespace plumbline::watch::testing {

// A store that consists of its history, and reads it as a real one does for its watchers.
class Store {
 public:
  Revision revision{1};
  Revision compacted;
  std::vector<Event> history;

  // A put for each word, or a delete if it begins with `-`; all in one revision.
  std::vector<Event> change(const std::vector<std::string>& words) {
    revision = revision.next();
    std::vector<Event> events;
    for (const std::string& word : words) {
      const bool deleted = word.starts_with('-');
      const Blob key(word.substr(deleted ? 1 : 0));
      events.push_back({revision, deleted, key, Blob(std::to_string(revision.value)), Blob("old")});
    }
    history.insert(history.end(), events.begin(), events.end());
    return events;
  }

  Page read(const Reading& reading) const {
    PLUMB_ASSERT(reading.from.revision >= compacted && reading.until <= revision);
    PageBuilder page(reading);
    Position at;
    for (const Event& event : history) {
      at = event.revision == at.revision ? Position{at.revision, at.sub + 1}
                                         : Position{event.revision, 0};
      if (at < reading.from || event.revision > reading.until) continue;
      if (!reading.selection.selects(event.key.view(), event.deleted)) continue;
      if (!page.add(event)) return page.end(at);
    }
    return page.end({reading.until.next(), 0});
  }
};

}  // namespace plumbline::watch::testing
