#include "nodes/etcd/mvcc/backend.h"

#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::mvcc {

std::optional<Head> Backend::head_of(BytesView key) const {
  KeyScan scan(*this, KeyRange{Bytes(key), {}}, KeyScan::kNewest);
  if (!scan.next()) return std::nullopt;
  return scan.head();
}

Segment Backend::segment_before(BytesView key) const {
  const std::unique_ptr<Cursor> at = cursor();
  at->seek_before(count_key(key));
  if (!at->valid() || !at->key().starts_with(kCounts)) return {};
  return {Bytes(at->key().substr(kCounts.size())), number_at<std::uint64_t>(at->value(), 0)};
}

}  // namespace plumbline::mvcc
