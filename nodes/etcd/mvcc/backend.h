#pragma once

#include <memory>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::mvcc {

class KeyIndex;

// A place in the order of a backend's keys. It shows what was written before it was made, and must
// not be used after a later write. Its views are good until it moves.
class Cursor {
 public:
  virtual ~Cursor() = default;

  virtual void seek(BytesView key) = 0;         // to the first key that is not less than `key`
  virtual void seek_before(BytesView key) = 0;  // to the last key that is less than `key`
  virtual void next() = 0;                      // REQUIRES: valid().
  virtual bool valid() const = 0;               // false: there is no such key
  virtual BytesView key() const = 0;            // REQUIRES: valid(), as for value().
  virtual BytesView value() const = 0;
};

// An ordered map of bytes, which may be larger than memory. Keys are ordered by their bytes.
//
// Reads show each write at once. The owner of the backend makes writes durable: all of one request
// together with Store::save(), or none.
//
// A backend on a disk may fail to read. Then it finds nothing, and its owner knows. The owner must
// drop the answer, the Store and the writes of this request.
class Backend {
 public:
  virtual ~Backend() = default;

  virtual std::optional<Bytes> get(BytesView key) const = 0;
  virtual std::unique_ptr<Cursor> cursor() const = 0;
  // For a caller that needs one client's key. REQUIRES: the target of each seek() is the key of a
  // version. The cursor may find only versions of the same client's key.
  virtual std::unique_ptr<Cursor> cursor_in_group() const { return cursor(); }
  // The cursor may find only keys that are less than `end`.
  virtual std::unique_ptr<Cursor> cursor_before(BytesView /*end*/) const { return cursor(); }
  // The cursor may find only the records of changes from this revision on.
  virtual std::unique_ptr<Cursor> cursor_for_changes(Revision /*first*/) const { return cursor(); }
  virtual void put(BytesView key, BytesView value) = 0;
  virtual void erase(BytesView key) = 0;

  // What each write asks about a client's key. A backend may know that without a search.
  virtual std::optional<Head> head_of(BytesView key) const;
  // The last segment that begins before the key.
  virtual Segment segment_before(BytesView key) const;

  // A backend may have an index of all its versions. Like a cursor, it is good until a write.
  struct Index {
    const KeyIndex* keys = nullptr;
    Revision last;  // later revisions of the index are not in this backend
  };
  virtual Index index() const { return {}; }
  // False if finding this record would take a search.
  virtual bool copy_hot(BytesView /*version_key*/, Bytes& /*record*/) const { return false; }
  // Counts work in memory as one move of a cursor. False: the backend has failed.
  virtual bool may_go_on() const { return true; }
};

}  // namespace plumbline::mvcc
