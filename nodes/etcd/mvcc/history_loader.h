#pragma once

#include <cstdint>
#include <optional>

#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {

// Fills an empty backend with a history that another store has made, with the same revisions. Call
// the functions in their order here. The owner may commit the backend between any two calls.
class HistoryLoader {
 public:
  explicit HistoryLoader(Backend& backend) : backend_(backend), store_(backend) {}

  // The latest of these revisions counts.
  void compact(Revision revision);
  // REQUIRES: the lease is not zero.
  void grant(LeaseId lease, std::int64_t ttl) { static_cast<void>(store_.grant(lease, ttl)); }
  // Adds a put, or without a version a delete. Returns false if the change does not follow the last
  // one. Changes up to the compacted revision may be missing.
  bool add(Position at, BytesView key, const std::optional<Version>& version);
  // Counts some of the keys. Returns true when the store is complete.
  bool finish_slice();

  Revision revision() const { return store_.revision(); }

 private:
  bool follows_last(Position at) const;

  Backend& backend_;
  Store store_;
  Position last_;
  Bytes next_segment_;  // its first key
};

}  // namespace plumbline::mvcc
