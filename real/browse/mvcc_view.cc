#include "real/browse/mvcc_view.h"

#include <algorithm>
#include <utility>

#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/change_scan.h"
#include "real/browse/level.h"

namespace plumbline::browse {

bool MvccView::shows(BytesView key) const {
  return std::ranges::any_of(readable_, [&](const KeyRange& one) { return one.contains(key); });
}

std::vector<KeyRange> MvccView::readable_parts(KeyRange keys) const {
  std::vector<KeyRange> parts;
  for (const KeyRange& one : readable_) {
    const Bytes first = std::max(keys.key, one.key);
    if (one == KeyRange() || !keys.contains(first) || !one.contains(first)) continue;
    const Bytes end = one.single() ? one.key + '\0' : one.end;
    if (one.endless() || !keys.contains(end)) {
      parts.push_back({first, keys.end});
      break;
    }
    parts.push_back({first, end});
    keys.key = end;
  }
  return parts;
}

Revision MvccView::oldest() const {
  return Revision(static_cast<std::uint64_t>(std::max<std::int64_t>(store_.compacted(), 0)));
}

Version MvccView::version_in(const mvcc::KeyScan& scan) const {
  const LeaseId lease = scan.version().lease;
  return {.key = scan.key(),
          .value = Bytes(scan.version().value),
          .revision = scan.mod_revision(),
          .ttl = lease ? store_.ttl_of(lease).value_or(0) : 0};
}

std::uint64_t MvccView::count(const KeyRange& keys) const {
  // KeyCounts writes only after add() and remove().
  const mvcc::KeyCounts counts(const_cast<mvcc::Backend&>(backend_));
  std::uint64_t sum = 0;
  for (const KeyRange& part : readable_parts(keys)) sum += counts.count(part);
  return sum;
}

// Moves the beginning of the range by whole segments (nodes/etcd/mvcc/FORMAT.md), and subtracts
// their keys from `skip`.
void MvccView::pass_segments(KeyRange& keys, std::uint64_t& skip) const {
  const std::unique_ptr<mvcc::Cursor> record = backend_.cursor();
  std::optional<std::uint64_t> of_segment;  // if one begins where the range does
  for (record->seek(mvcc::count_key(keys.key + '\0'));
       record->valid() && record->key().starts_with(mvcc::kCounts); record->next()) {
    Bytes first(record->key().substr(mvcc::kCounts.size()));
    if (!keys.contains(first)) return;
    const std::uint64_t before = of_segment ? *of_segment : count({keys.key, first});
    if (before > skip) return;
    skip -= before;
    keys.key = std::move(first);
    of_segment = number_at<std::uint64_t>(record->value(), 0);
  }
}

std::vector<Bytes> MvccView::names(const KeyRange& keys, std::uint64_t skip,
                                   std::uint64_t limit) const {
  std::vector<Bytes> found;
  for (KeyRange& part : readable_parts(keys)) {
    if (skip > mvcc::KeyCounts::kSegmentKeys) pass_segments(part, skip);
    for (mvcc::KeyScan scan(backend_, part, revision()); found.size() < limit && scan.next();) {
      if (skip == 0) {
        found.push_back(scan.key());
      } else {
        --skip;
      }
    }
  }
  return found;
}

bool MvccView::scan(const Scan& scan, const std::function<bool(Version)>& visit) const {
  KeyRange keys = keys_with(scan.prefix);
  keys.key = std::max(keys.key, scan.after + '\0');
  for (const KeyRange& part : readable_parts(keys)) {
    for (mvcc::KeyScan one(backend_, part, scan.at); one.next();) {
      if (!visit(scan.values ? version_in(one) : Version{.key = one.key()})) return false;
    }
  }
  return true;
}

std::optional<Version> MvccView::find(const Bytes& key) const {
  mvcc::KeyScan scan(backend_, KeyRange{.key = key}, revision());
  return shows(key) && scan.next() ? std::optional(version_in(scan)) : std::nullopt;
}

LeaseId MvccView::lease_of(const Bytes& key) const {
  mvcc::KeyScan scan(backend_, KeyRange{.key = key}, revision());
  return scan.next() ? scan.version().lease : LeaseId();
}

// Compacted records may still be there. Of them, only the one that the oldest revision shows
// counts.
std::optional<Version> MvccView::version_at(const Bytes& key, Revision at) const {
  if (!shows(key)) return std::nullopt;
  const Bytes first = mvcc::version_key(key, {std::max(at, oldest()), ~std::uint32_t{0}});
  const std::unique_ptr<mvcc::Cursor> record = backend_.cursor_in_group();
  record->seek(first);
  if (!record->valid() || !record->key().starts_with(mvcc::group_of(first))) return std::nullopt;
  Version version{.key = key, .revision = mvcc::position_of(record->key()).revision};
  if (const auto put = mvcc::decode_version(record->value())) version.value = Bytes(put->value);
  if (version.revision > at || (!version.value && version.revision <= oldest())) return {};
  return version;
}

Changes MvccView::changes(watch::Position from, std::size_t bytes) const {
  constexpr std::size_t kChangeBytes = 128;  // besides key and value
  Changes found{.next = {revision().next(), 0}};
  std::size_t taken = 0;
  for (mvcc::ChangeScan scan(backend_, {from.revision, from.sub}); scan.next();) {
    if (taken >= bytes) {
      found.next = {scan.position().revision, scan.position().sub};
      break;
    }
    mvcc::KeyValue changed = scan.key_value();
    taken += kChangeBytes + changed.key.size() + changed.value.size();
    if (!shows(changed.key)) continue;
    Version version{.key = std::move(changed.key), .revision = changed.mod_revision};
    if (changed.version != 0) version.value = std::move(changed.value);
    found.items.push_back({"", std::move(version)});
  }
  return found;
}

controller::HotKeys MvccView::count_writes(int most) const {
  controller::HotKeys keys;
  const std::unique_ptr<mvcc::Cursor> record = backend_.cursor();
  record->seek_before(mvcc::change_key({revision().next(), 0}));
  for (; most > 0 && record->valid() && record->key().starts_with(mvcc::kChanges); --most) {
    if (mvcc::position_of_change(record->key()).revision < oldest()) break;
    const Bytes key(mvcc::decode_change(record->value()).key);
    if (shows(key)) keys.count("", key);
    record->seek_before(Bytes(record->key()));
  }
  return keys;
}

}  // namespace plumbline::browse
