#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::etcd {

// The heads of keys that were written lately: a hash table that forgets old keys when it is full.
// A key takes its own length and about 12 bytes. The table never grows as a whole, so no call takes
// long, not even for keys that were chosen to collide.
class HeadIndex {
 public:
  explicit HeadIndex(std::uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Nothing: the key is unknown. It may exist all the same.
  std::optional<mvcc::Head> find(BytesView key) const;
  // Ignores keys of more than 255 bytes.
  void put(BytesView key, const mvcc::Head& head);
  void forget(BytesView key);
  std::uint64_t bytes() const { return bytes_; }

 private:
  // Entries, the oldest first: the sizes of key and head in one byte each, the key, the head.
  using Bucket = std::vector<char>;

  std::size_t number_of(BytesView key) const;

  std::uint64_t bytes_max_;
  std::uint64_t bytes_ = 0;
  std::vector<Bucket> buckets_;  // made by the first put
};

}  // namespace plumbline::etcd
