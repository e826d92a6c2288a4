#pragma once

#include <memory>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/gaps.h"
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
  static KeyScan after(const Backend& backend, const KeyRange& keys, Position change) {
    KeyScan scan(backend, keys, change.revision);
    scan.last_sub_ = change.sub;
    return scan;
  }

  // Goes to the next key that existed; false when there is none.
  bool next();
  // Goes to this key; false if it did not exist. REQUIRES: it is in the rest of the range.
  bool skip_to(BytesView key);
  // How many more there are.
  std::uint64_t count();

  // REQUIRES: next() or skip_to() has returned true, as for all below.
  Bytes key() const { return key_of_group(group_); }
  const Version& version() const { return version_; }
  Position position() const { return position_of(cursor_->key()); }
  Revision mod_revision() const { return position().revision; }
  KeyValue key_value(bool with_value = true) const;

 private:
  KeyScan(const Backend& backend, std::unique_ptr<Cursor> cursor, Span versions, Revision at,
          const GapMemory& gaps);

  bool in_group() const;
  bool find_version();
  void leave_group();
  void leave_absent_key();

  const Backend* backend_;
  GapMemory gaps_;
  std::unique_ptr<GapWalk> walk_;  // from the first absent key on
  std::unique_ptr<Cursor> cursor_;
  Bytes end_;
  Revision at_;
  std::uint32_t last_sub_ = ~std::uint32_t{0};  // of the visible changes of that revision
  Bytes group_;  // of the key that the cursor is at; empty before the first
  Version version_;
  std::uint64_t groups_passed_ = 0;
};

}  // namespace plumbline::mvcc
