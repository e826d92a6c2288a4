#include "nodes/etcd/watch/events.h"

#include <algorithm>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/base/marks.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/mvcc/change_scan.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

// Changes of other keys that are passed for one page, so that nothing else waits for long.
constexpr int kPassedMax = 10'000;
// After so many in a row, the versions of the watcher's own keys say where its next event is. That
// search may cost about as much as the passing has, so a large range loses little by it.
constexpr int kPassedBeforeSearch = 256;
constexpr int kPassedPerSearchedKey = 8;

// Two parts of one message, which are one when they are put together.
watch::Event event_of(mvcc::KeyValue&& kv, std::optional<mvcc::KeyValue>&& before) {
  watch::Event event{.revision = kv.mod_revision, .deleted = kv.version == 0, .key = Blob(kv.key)};
  pb::Event now;
  if (event.deleted) now.set_type(pb::Event::DELETE);
  etcd::to_wire(std::move(kv), *now.mutable_kv());
  event.value = Blob(now.SerializeAsString());
  if (before) {
    pb::Event then;
    etcd::to_wire(*std::move(before), *then.mutable_prev_kv());
    event.previous = Blob(then.SerializeAsString());
  }
  return event;
}

}  // namespace

watch::Page read_events(const mvcc::Backend& backend, std::int64_t compacted,
                        const watch::Reading& reading) {
  watch::PageBuilder page(reading);
  const bool is_hasty = marks::unusual("watch.few_passed");
  const int passed_max = is_hasty ? 2 : kPassedMax;
  const int first_search = is_hasty ? 1 : kPassedBeforeSearch;
  int passed = 0;
  int in_a_row = 0;
  int next_search = first_search;
  Revision last;  // of an event in the page, which may end only after that revision
  for (mvcc::ChangeScan scan(backend, {reading.from.revision, reading.from.sub}); scan.next();) {
    const mvcc::Position at = scan.position();
    if (at.revision > reading.until) break;
    if (passed >= passed_max && at.revision != last) return page.end({at.revision, at.sub});
    if (!reading.selection.keys.contains(scan.key())) {
      ++passed;
      if (++in_a_row < next_search) continue;
      next_search *= 4;
      // A page with events may be read again, so its end must not depend on the search.
      if (last) passed = passed_max;
      if ((last && at.revision != last) || mvcc::number_of(at.revision) <= compacted) continue;
      const auto next = mvcc::find_next_change(
          backend, reading.selection.keys, at, {(last ? last : reading.until).next(), 0},
          std::max(in_a_row, kPassedBeforeSearch) / kPassedPerSearchedKey);
      if (next && !last) return page.end({next->revision, next->sub});
      if (next) scan.skip_to(*next);
      continue;
    }
    in_a_row = 0;
    next_search = first_search;
    mvcc::KeyValue kv = scan.key_value();
    if (!reading.selection.selects(kv.key, kv.version == 0)) continue;
    std::optional<mvcc::KeyValue> before;
    if (reading.selection.previous) before = scan.before(kv, compacted);
    if (!page.add(event_of(std::move(kv), std::move(before)))) {
      return page.end({at.revision, at.sub});
    }
    last = at.revision;
  }
  return page.end({reading.until.next(), 0});
}

}  // namespace plumbline::etcd
