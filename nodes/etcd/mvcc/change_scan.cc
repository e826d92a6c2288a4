#include "nodes/etcd/mvcc/change_scan.h"

#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::mvcc {

ChangeScan::ChangeScan(const Backend& backend, Position from)
    : backend_(backend), cursor_(backend.cursor_for_changes(from.revision)) {
  cursor_->seek(change_key(from));
}

bool ChangeScan::next() {
  if (began_) cursor_->next();
  began_ = true;
  return cursor_->valid() && cursor_->key().starts_with(kChanges);
}

KeyValue ChangeScan::key_value() const {
  const Position at = position();
  if (!decode_change(cursor_->value()).deletes) return version_at(at);
  return {.key = Bytes(key()), .mod_revision = at.revision};
}

KeyValue ChangeScan::version_at(Position at) const {
  const std::optional<Bytes> record = backend_.get(version_key(key(), at));
  KeyValue kv{.key = Bytes(key()), .mod_revision = at.revision};
  // Without a record, the backend has failed.
  if (const auto version = record ? decode_version(*record) : std::nullopt) {
    kv.value = version->value;
    kv.create_revision = version->create_revision;
    kv.version = version->version;
    kv.lease = version->lease;
  }
  return kv;
}

std::optional<KeyValue> ChangeScan::before(const KeyValue& changed, std::int64_t compacted) const {
  const Revision before = changed.mod_revision.previous();
  const bool is_new = changed.create_revision == changed.mod_revision;
  if (is_new || number_of(before) < compacted) return std::nullopt;
  const Position replaced = decode_change(cursor_->value()).before;
  if (replaced && replaced.revision <= before) return version_at(replaced);
  KeyScan scan(backend_, KeyRange{changed.key, {}}, before);
  if (!scan.next()) return std::nullopt;
  return scan.key_value();
}

}  // namespace plumbline::mvcc
