#include "nodes/etcd/mvcc/history_loader.h"

#include <algorithm>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::mvcc {

void HistoryLoader::compact(Revision revision) {
  store_.revision_ = std::max(store_.revision_, revision);
  static_cast<void>(store_.compact(number_of(revision)));
}

bool HistoryLoader::follows_last(Position at) const {
  if (number_of(at.revision) <= store_.compacted()) return at.revision && at > last_;
  if (last_ && at.revision == last_.revision) return at.sub == last_.sub + 1;
  return at.revision == revision().next() && at.sub == 0;
}

bool HistoryLoader::add(Position at, BytesView key, const std::optional<Version>& version) {
  if (!follows_last(at)) return false;
  last_ = at;
  store_.revision_ = std::max(store_.revision_, at.revision);
  const Head before = backend_.head_of(key).value_or(Head());
  store_.attach(key, before.version.lease, version ? version->lease : LeaseId());
  const Bytes name = version_key(key, at);
  const Bytes record = version ? encode(*version) : Bytes();
  // The ids of new leases are made of the digest, and must differ from those of the former store.
  store_.digest_ = combine(store_.digest_, hash_bytes(name));
  // A change before the compacted revision leaves only what Store::sweep() would leave.
  const bool is_compacted = number_of(at.revision) < store_.compacted();
  if (is_compacted && before.position) backend_.erase(version_key(key, before.position));
  if (!is_compacted || version) backend_.put(name, record);
  if (!is_compacted) backend_.put(change_key(at), encode(Change{before.position, !version, key}));
  return true;
}

// One segment at a time (key_counts.h).
bool HistoryLoader::finish_slice() {
  const Bytes first = std::exchange(next_segment_, {});
  std::uint64_t keys = 0;
  for (KeyScan scan(backend_, KeyRange{first, Bytes(1, '\0')}, KeyScan::kNewest); scan.next();
       ++keys) {
    Bytes key = scan.key();
    if (key == first || !KeyCounts::begins_segment(key)) continue;
    next_segment_ = std::move(key);
    break;
  }
  Bytes count;
  append_number(count, keys);
  backend_.put(count_key(first), count);
  if (next_segment_.empty()) store_.save();
  return next_segment_.empty();
}

}  // namespace plumbline::mvcc
