#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::etcd {

// The records of versions that were used lately, at most one for each key. The record at a position
// never changes, so a write need not remove anything: its key then has another head.
class HotValues {
 public:
  static constexpr std::size_t kRecordBytesMax = 32 << 10;

  // For this many keys, whose values have this size together.
  static std::uint64_t memory_for(std::uint64_t keys, std::uint64_t value_bytes);

  HotValues();
  ~HotValues();

  // Null if it is unknown. The record stays until the next change of this object.
  const Bytes* find(BytesView version_key) const;
  // Unlike the other calls, any thread may make this one at any time. False if it is unknown.
  bool copy(BytesView version_key, Bytes& record) const;
  // Replaces an older version of the same key. REQUIRES: the version is committed.
  void put(BytesView version_key, Bytes record);
  // Forgets the keys that came first.
  void shrink_to(std::uint64_t bytes_max);
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Table;

  const std::unique_ptr<Table> table_;
  std::uint64_t bytes_ = 0;
};

}  // namespace plumbline::etcd
