#include "nodes/etcd/state/live_state.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/watch/events.h"

namespace plumbline::etcd {
namespace {

// Events of one revision that are kept in memory for all watchers. A revision with more, such as
// the deletion of a large range, is read from the history, one page after the other.
constexpr std::size_t kSharedRevisionBytes = 1 << 20;

Revision compacted_by(const mvcc::Store& store) {
  return Revision(static_cast<std::uint64_t>(std::max<std::int64_t>(store.compacted(), 0)));
}

// Sorts the ranges, and joins those neighbours that have the longest prefixes in common, until at
// most `most` are left. Each `end` is the last key of its range.
void join_closest(std::vector<KeyRange>& ranges, std::size_t most) {
  std::ranges::sort(ranges, {}, &KeyRange::key);
  std::vector<std::ptrdiff_t> common;  // of each range with the next one
  for (std::size_t i = 1; i < ranges.size(); ++i) {
    const Bytes& last = ranges[i - 1].end;
    common.push_back(last >= ranges[i].key
                         ? PTRDIFF_MAX
                         : std::ranges::mismatch(last, ranges[i].key).in1 - last.begin());
    if (last > ranges[i].end) ranges[i].end = last;
  }
  std::vector<std::ptrdiff_t> sorted = common;
  std::ranges::sort(sorted);
  const std::ptrdiff_t joins_from = sorted.size() < most ? PTRDIFF_MAX : sorted[most - 1];
  std::vector<KeyRange> joined;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    if (i == 0 || common[i - 1] < joins_from) joined.push_back({std::move(ranges[i].key), {}});
    joined.back().end = std::move(ranges[i].end);
  }
  ranges = std::move(joined);
}

// A few ranges that have them all. The keys of a lease may be under several distant prefixes.
std::vector<KeyRange> keys_changed_from(const mvcc::Backend& backend, Revision first) {
  const std::size_t most = marks::limit("watch.few_ranges", std::size_t{256}, 2);
  constexpr std::size_t kKeyBytesMax = 1024;
  std::vector<KeyRange> ranges;
  for (mvcc::ChangeScan scan(backend, {first, 0}); scan.next();) {
    ranges.push_back({Bytes(scan.key()), Bytes(scan.key())});
    if (scan.key().size() > kKeyBytesMax) join_closest(ranges, 4);
    if (ranges.size() == 8 * most) join_closest(ranges, most);
  }
  join_closest(ranges, most);
  for (KeyRange& range : ranges) range.end.push_back('\0');
  return ranges;
}

}  // namespace

void LiveState::begin(const mvcc::Store& store,
                      const std::vector<std::pair<LeaseId, std::int64_t>>& leases_of_store,
                      const std::vector<std::pair<LeaseId, std::int64_t>>& checkpoints) {
  watches.compacted(compacted_by(store));
  // A snapshot brings no events. Watchers read the revisions that it has skipped from the history.
  watches.changed_up_to(store.revision());
  watches_woken.set();
  leases = lease::Leases();
  for (const auto& [lease, ttl] : leases_of_store) {
    leases.granted(clock_.now(), lease, seconds(ttl));
  }
  for (const auto& [lease, left] : checkpoints)
    leases.recorded(clock_.now(), {lease, seconds(left)});
}

LiveState::Change LiveState::read_change(const mvcc::Store& store, const mvcc::Backend& backend,
                                         Revision before, const std::vector<LeaseId>& changed,
                                         bool is_watched) {
  Change change{.revision = store.revision(), .compacted = compacted_by(store)};
  for (const LeaseId lease : changed) change.leases.emplace_back(lease, store.ttl_of(lease));
  const KeyRange every_key{Bytes(1, '\0'), Bytes(1, '\0')};
  for (Revision at = before.next(); at <= change.revision; at = at.next()) {
    watch::Page page;
    if (is_watched) {
      ChangeIndex index;
      page = read_events(
          backend, store.compacted(),
          {.selection = {.keys = every_key, .previous = true},
           .from = {at, 0},
           .until = at,
           .bytes = marks::unusual("watch.revision_not_shared") ? 1 : kSharedRevisionBytes,
           .splits_revisions = true},
          index);
    }
    change.is_in_history = page.events.empty() || page.ends_within_revision();
    if (change.is_in_history && is_watched) change.keys_in_history = keys_changed_from(backend, at);
    if (change.is_in_history) break;
    change.events.push_back(std::move(page.events));
  }
  return change;
}

void LiveState::count_command(const mvcc::Tally& before, const mvcc::Tally& after, Instant begun) {
  constexpr Duration kSlow = milliseconds(100);  // as in etcd
  counts.puts += after.puts - before.puts;
  counts.deletes += after.deletes - before.deletes;
  if (now() - begun > kSlow) ++counts.slow_commands;
}

void LiveState::follow(Change change) {
  watches.compacted(change.compacted);
  for (std::vector<watch::Event>& events : change.events) watches.changed(std::move(events));
  if (change.is_in_history) watches.changed_up_to(change.revision, change.keys_in_history);
  if (watches.has_watchers()) watches_woken.set();
  for (const auto& [lease, ttl] : change.leases) {
    ++(ttl ? counts.granted_leases : counts.revoked_leases);
    if (ttl) {
      leases.granted(clock_.now(), lease, seconds(*ttl));
    } else {
      leases.ended(lease);
    }
  }
  for (const lease::Checkpoint& one : change.checkpoints) leases.recorded(clock_.now(), one);
}

}  // namespace plumbline::etcd
