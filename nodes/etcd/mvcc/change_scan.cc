#include "nodes/etcd/mvcc/change_scan.h"

#include <algorithm>

#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::mvcc {

std::optional<Position> find_next_change(const Backend& backend, const KeyRange& keys,
                                         Position from, Position otherwise, int keys_max) {
  const Span versions = versions_in(keys);
  const std::unique_ptr<Cursor> cursor = backend.cursor();
  Position first = otherwise;
  for (cursor->seek(versions.begin); cursor->valid() && cursor->key() < versions.end;) {
    if (--keys_max < 0) return std::nullopt;
    const Bytes key = key_of_group(group_of(cursor->key()));
    // The versions of a key begin with the newest.
    if (position_of(cursor->key()) >= from) {
      cursor->seek_before(version_key(key, from) + '\0');
      if (!cursor->valid() || cursor->key() < first_version_key(key))
        return std::nullopt;  // the backend has failed
      first = std::min(first, position_of(cursor->key()));
    }
    cursor->seek(versions_in({key, {}}).end);
  }
  return first;
}

ChangeScan::ChangeScan(const Backend& backend, Position from)
    : backend_(backend), cursor_(backend.cursor_for_changes(from.revision)) {
  cursor_->seek(change_key(from));
}

bool ChangeScan::next() {
  if (began_) cursor_->next();
  began_ = true;
  return cursor_->valid() && cursor_->key().starts_with(kChanges);
}

void ChangeScan::skip_to(Position from) {
  cursor_->seek(change_key(from));
  began_ = false;
}

int ChangeScan::added_keys() const {
  const Change change = decode_change(cursor_->value());
  return (change.deletes ? 0 : 1) - (change.before ? 1 : 0);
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
  // A transaction may change a key twice. The replaced version is then too new, so a scan follows.
  if (replaced && replaced.revision <= before) return version_at(replaced);
  KeyScan scan(backend_, KeyRange{changed.key, {}}, before);
  if (!scan.next()) return std::nullopt;
  return scan.key_value();
}

}  // namespace plumbline::mvcc
