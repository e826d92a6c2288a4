#pragma once

#include <cstdint>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/layout.h"

// Hashes that find stores that differ although they should not (R-etcd-24). Which records a store
// has removed after a compaction does not matter. `compacted` as Store::compacted().
namespace plumbline::mvcc {

// Of all that can be read at the revisions from a compaction up to `last`.
std::uint32_t hash_of_history(const Backend& backend, std::int64_t compacted, Revision last);

// Of the revision `last`, the history up to it, and the present leases with their keys. It reads
// the records in steps, so that no call takes long.
class StateHash {
 public:
  StateHash(std::int64_t compacted, Revision last) : compacted_(compacted), last_(last) {}

  // Reads records of about this size, and returns true after the last one. REQUIRES: the backend
  // has not changed since the first call.
  bool advance(const Backend& backend, std::uint64_t bytes);
  std::uint64_t value() const;
  std::uint64_t of_history() const { return history_; }

 private:
  void add_version(BytesView key, BytesView value);

  std::int64_t compacted_;
  Revision last_;
  Bytes next_;    // the first record that was not read
  Bytes passed_;  // the key whose version at the compaction was read
  std::uint64_t history_ = 0;
  std::uint64_t leases_ = 0;
};

}  // namespace plumbline::mvcc
