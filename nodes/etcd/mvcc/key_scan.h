#pragma once

#include <cstddef>
#include <memory>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/gaps.h"
#include "nodes/etcd/mvcc/index_scan.h"
#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/response.h"

namespace plumbline::mvcc {

// The keys of a range as they were at one revision, in their order. Like a cursor, it must not be
// used after a write.
//
// The versions of one key form a group, which begins with the newest. Suppose that "a" was put in
// revisions 3 and 8, and "b" was put in 4 and deleted in 6. A scan at revision 5 returns "a" of 3
// and "b" of 4. A scan at 7 returns only "a" of 3, because the first version of "b" is a delete.
class KeyScan {
 public:
  static constexpr Revision kNewest{~std::uint64_t{0}};

  KeyScan(const Backend& backend, Span versions, Revision at, const GapMemory& gaps = {});
  KeyScan(const Backend& backend, const KeyRange& keys, Revision at, const GapMemory& gaps = {});

  // As they were just after one change, which may be in the middle of its revision.
  static KeyScan after(const Backend& backend, const KeyRange& keys, Position change);

  // Goes to the next key that existed; false when there is none.
  bool next();
  // Goes to this key; false if it did not exist. REQUIRES: it is in the rest of the range.
  bool skip_to(BytesView key);
  // How many more there are.
  std::uint64_t count();

  // REQUIRES: next() or skip_to() has returned true, as for all below.
  Bytes key() const { return key_of_group(indexed_ ? indexed_->walk().group() : group_); }
  // With an index, only this and key_value(true) read a record.
  const Version& version() const;
  Head head() const;
  std::size_t value_bytes() const;
  Position position() const;
  Revision mod_revision() const { return position().revision; }
  KeyValue key_value(bool with_value = true) const;

  bool has_index() const { return indexed_ != nullptr; }
  // As count(), but the scan stays where it is. REQUIRES: has_index(), as for value_of().
  std::uint64_t keys_left() const { return indexed_->walk().count(); }
  // For a key that this scan has returned earlier.
  Bytes value_of(BytesView key) const;

 private:
  KeyScan(const Backend& backend, Revision at) : backend_(&backend), at_(at) {}

  void open_records(const KeyRange& keys, const GapMemory& gaps);
  void open_records(std::unique_ptr<Cursor> cursor, Span versions, const GapMemory& gaps);
  bool in_group() const;
  bool find_version();
  void leave_group();
  void leave_absent_key();

  const Backend* backend_;
  std::unique_ptr<IndexScan> indexed_;  // if set, there is no cursor
  GapMemory gaps_;
  std::unique_ptr<GapWalk> walk_;  // from the first absent key on
  std::unique_ptr<Cursor> cursor_;
  Bytes end_;
  Revision at_;
  std::uint32_t last_sub_ = ~std::uint32_t{0};  // of the visible changes of that revision
  Bytes group_;  // of the key that the cursor is at; empty before the first
  mutable Version version_;
  std::uint64_t groups_passed_ = 0;
};

}  // namespace plumbline::mvcc
