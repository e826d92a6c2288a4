#include "nodes/etcd/mvcc/history_hash.h"

#include <algorithm>
#include <limits>

#include "nodes/base/hash.h"

namespace plumbline::mvcc {

std::uint32_t hash_of_history(const Backend& backend, std::int64_t compacted, Revision last) {
  StateHash hash(compacted, last);
  hash.advance(backend, std::numeric_limits<std::uint64_t>::max());
  return static_cast<std::uint32_t>(hash.of_history());
}

bool StateHash::advance(const Backend& backend, std::uint64_t bytes) {
  std::uint64_t read = 0;
  const std::unique_ptr<Cursor> at = backend.cursor();
  for (const BytesView kind : {kAttachmentRecords, kLeases, kVersionRecords}) {
    at->seek(std::max(kind, BytesView(next_)));
    for (; at->valid() && at->key().starts_with(kind); at->next()) {
      if (read >= bytes) {
        next_ = at->key();
        return false;
      }
      read += at->key().size() + at->value().size();
      if (kind == kVersionRecords) {
        add_version(at->key(), at->value());
      } else {
        leases_ = hash_bytes(at->value(), hash_bytes(at->key(), leases_));
      }
    }
  }
  return true;
}

void StateHash::add_version(BytesView key, BytesView value) {
  const Revision revision = position_of(key).revision;
  if (revision > last_) return;
  if (number_of(revision) <= compacted_) {
    // Of these versions, only the newest can be read, unless it is a delete.
    if (group_of(key) == passed_) return;
    passed_ = group_of(key);
    if (value.empty()) return;
  }
  history_ = hash_bytes(value, hash_bytes(key, history_));
}

std::uint64_t StateHash::value() const {
  const std::uint64_t revisions = combine(mix(last_.value), static_cast<std::uint64_t>(compacted_));
  return combine(combine(revisions, history_), leases_);
}

}  // namespace plumbline::mvcc
