#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/response.h"

namespace plumbline::mvcc {

// The changes of a store in their order, as watches report them. Like a cursor, it must not be used
// after a write.
//
// If revision 7 puts "b" and then deletes "a", a scan from {7, 0} returns "b" at that position and
// "a" at {7, 1}. A watcher whose page has ended between the two continues from {7, 1}.
class ChangeScan {
 public:
  // Begins at `from`. REQUIRES: its revision is not compacted.
  ChangeScan(const Backend& backend, Position from);

  // Goes to the next change; false when there is none.
  bool next();
  // next() then goes to the first change from there on. REQUIRES: it is not before position().
  void skip_to(Position from);

  // REQUIRES: next() has returned true, as for all below.
  Position position() const { return position_of_change(cursor_->key()); }
  BytesView key() const { return decode_change(cursor_->value()).key; }
  // 1 if the change has created its key, -1 if it has deleted it, otherwise 0.
  int added_keys() const;

  // The key after the change. Of a delete, only the key and mod_revision are set, and no version.
  KeyValue key_value() const;
  // The key in the revision before that of `changed`, which key_value() has returned. Nothing if it
  // did not exist, or if `compacted`, the store's first revision, is later.
  std::optional<KeyValue> before(const KeyValue& changed, std::int64_t compacted) const;

 private:
  KeyValue version_at(Position at) const;

  const Backend& backend_;
  std::unique_ptr<Cursor> cursor_;
  bool began_ = false;
};

// The first change of one of these keys from `from` on, or `otherwise` if that is earlier. It reads
// no changes of other keys. Nothing if more than `keys_max` keys have versions.
// REQUIRES: `from` is after the compacted revision, whose deletes may have no version any more.
std::optional<Position> find_next_change(const Backend& backend, const KeyRange& keys,
                                         Position from, Position otherwise, int keys_max);

}  // namespace plumbline::mvcc
