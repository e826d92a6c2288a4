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

// A page walks over so many changes of other keys before it looks for a way around them.
constexpr int kPassedMax = 64;
constexpr int kSearchedKeysMax = 32;

// Finds the next change of a watcher's keys: in the index, or by their versions if they are few.
class Shortcuts {
 public:
  Shortcuts(const mvcc::Backend& backend, std::int64_t compacted, const watch::Reading& reading,
            ChangeIndex& index)
      : backend_(backend), compacted_(compacted), reading_(reading), index_(index) {}

  // The page has had its turn, and should end so that nothing else waits for long.
  bool is_spent(mvcc::Position at) const { return part_ != nullptr && at >= part_->end; }

  // `at` is a change of another key. Returns where the scan goes on, or nothing for the next
  // change.
  std::optional<mvcc::Position> find(mvcc::Position at) {
    const KeyRange& keys = reading_.selection.keys;
    if (part_ == nullptr || is_spent(at)) {
      const ChangeIndex::Part* const known = index_.find(at);
      if (passed_ == 0) first_passed_ = at;
      if (known == nullptr && ++passed_ < (is_hasty_ ? 1 : kPassedMax)) return std::nullopt;
      passed_ = 0;
      if (known == nullptr && mvcc::number_of(at.revision) > compacted_ && searches_left_-- > 0) {
        const auto next = mvcc::find_next_change(backend_, keys, at, {reading_.until.next(), 0},
                                                 is_hasty_ ? 1 : kSearchedKeysMax);
        if (next) return next;
      }
      part_ = known != nullptr ? known : &index_.add(backend_, first_passed_, reading_.until);
      if (is_spent(at)) return std::nullopt;
      own_ = part_->select(keys, at);
    }
    while (!own_.empty() && own_.back() < at) own_.pop_back();
    return own_.empty() ? part_->end : own_.back();
  }

 private:
  const mvcc::Backend& backend_;
  const std::int64_t compacted_;
  const watch::Reading& reading_;
  ChangeIndex& index_;
  const bool is_hasty_ = marks::unusual("watch.few_passed");
  int passed_ = 0;
  mvcc::Position first_passed_;
  int searches_left_ = 64;
  const ChangeIndex::Part* part_ = nullptr;
  std::vector<mvcc::Position> own_;  // in that part
};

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
                        const watch::Reading& reading, ChangeIndex& index) {
  watch::PageBuilder page(reading);
  Shortcuts shortcuts(backend, compacted, reading, index);
  Revision last;  // of an event in the page, which may end only after that revision
  for (mvcc::ChangeScan scan(backend, {reading.from.revision, reading.from.sub}); scan.next();) {
    const mvcc::Position at = scan.position();
    if (at.revision > reading.until) break;
    if (shortcuts.is_spent(at) && at.revision != last) return page.end({at.revision, at.sub});
    if (!reading.selection.keys.contains(scan.key())) {
      if (const auto next = shortcuts.find(at)) scan.skip_to(*next);
      continue;
    }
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
