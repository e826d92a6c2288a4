#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "nodes/base/result.h"
#include "nodes/etcd/snapshot/bolt_format.h"
#include "nodes/machine/machine.h"

namespace plumbline::etcd::bolt {

// The error for a file whose structure or content is impossible.
Error damaged(const std::string& what);

// Reads a file of bbolt that may have any content. It holds one path of the tree in memory, and its
// work is linear in the size of the file. It blocks the thread.
//
// Errors: those of the file and of the visitor; damaged().
class Reader {
 public:
  using Visit = std::function<Status(BytesView key, BytesView value)>;

  // Whether the file begins like one of bbolt.
  static bool recognizes(machine::Snapshot& file);
  // REQUIRES: the file outlives the reader.
  static Result<Reader> open(machine::Snapshot& file);

  // The unused part of the current meta page.
  BytesView note() const { return note_; }
  bool has(BytesView bucket) const { return buckets_.contains(bucket); }
  // In the order of the keys. A bucket that does not exist is empty.
  Status for_each(BytesView bucket, const Visit& visit) const;

 private:
  class Walk;

  explicit Reader(machine::Snapshot& file) : file_(&file) {}
  Status read_meta();

  machine::Snapshot* file_;
  Meta meta_;
  Bytes note_;
  std::map<Bytes, Bytes, std::less<>> buckets_;  // each value begins with a BucketHeader
};

}  // namespace plumbline::etcd::bolt
