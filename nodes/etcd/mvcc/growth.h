#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "nodes/base/bytes.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {

// Whether the operation may write far more than its own length: it deletes a range, or copies a
// stored value.
bool is_open_ended(const Operation& operation);

// Estimates the bytes of the records that operations would write now, erasures included, without
// compression. It changes nothing.
//
//  1. A transaction counts with its larger branch, because its comparisons may have another result
//     when it is applied.
//  2. It stops at the first key with which it exceeds `bytes_max`.
class Growth {
 public:
  // The records go to tables of `table_bytes`. REQUIRES: the store is on this backend, and both
  // outlive this.
  Growth(const Store& store, const Backend& backend, std::uint64_t bytes_max,
         std::uint64_t table_bytes = UINT64_MAX)
      : store_(store), backend_(backend), bytes_max_(bytes_max), table_bytes_(table_bytes) {}

  void add(const Operation& operation);
  void add_revocation(LeaseId lease);
  // As Store::sweep().
  void add_sweep(Position from, std::uint64_t changes_max);

  std::uint64_t bytes() const { return sum_.bytes; }
  // How many of the deleted keys stay within the limit with some margin.
  std::uint64_t keys() const { return sum_.keys; }
  // For one range that exceeds the limit: the shortest end of a range that has only those keys.
  Bytes end_of_keys() const;

 private:
  struct Sum {
    std::uint64_t bytes = 0;
    std::uint64_t keys = 0;
  };

  bool fits() const { return sum_.bytes <= bytes_max_; }
  std::uint64_t bytes_of_record(std::uint64_t key_bytes, std::uint64_t value_bytes = 0) const;
  std::uint64_t bytes_of_version(BytesView key, std::uint64_t value_bytes = 0) const;
  std::uint64_t bytes_of_erased_versions(const Change& change) const;
  void add_put(const PutRequest& put);
  bool add_delete(BytesView key, bool has_lease);
  void add_change(BytesView key, std::uint64_t value_bytes, bool has_lease);
  void add_drops(std::uint64_t changes);

  const Store& store_;
  const Backend& backend_;
  const std::uint64_t bytes_max_;
  const std::uint64_t table_bytes_;
  Sum sum_;
  Bytes last_key_;                 // of those keys
  std::optional<Bytes> next_key_;  // after them
  std::unique_ptr<Cursor> next_drop_;
};

}  // namespace plumbline::mvcc
