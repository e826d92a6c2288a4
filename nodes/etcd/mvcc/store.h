#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/etcd/mvcc/key_counts.h"
#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/mvcc/response.h"

namespace plumbline::mvcc {

class KeyScan;

// How an operation that only reads returns its keys.
struct Reading {
  static constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

  // Receives the keys of ranges that are in the order of keys, which then are not in the response.
  std::function<void(BytesView key, const KeyScan& scan)> take = nullptr;
  // The memory for keys and values. An operation that needs more is refused.
  std::uint64_t bytes_max = kUnlimited;
  // Instead, the keys for `take` end there as they would at a limit, but not before the first.
  bool ends_early = false;
};

// Of a write, in bytes.
struct Cost {
  std::uint64_t returned = 0;
  std::uint64_t kept = 0;  // the memory for the values that puts keep with `ignore_value`
};

// What one Store object has changed.
struct Tally {
  std::uint64_t puts = 0;
  std::uint64_t deletes = 0;  // of single keys
  std::int64_t keys = 0;      // created minus deleted
};

// A flat space of binary keys with its history, as etcd 3.4 to 3.7 have it (R-etcd-1, R-etcd-2).
//
//  1. A request that changes something makes one revision, whatever the number of keys; any other
//     makes none. The empty store has revision 1.
//  2. Each revision from the last compaction on can be read, and what it shows never changes.
//  3. A refused request has changed nothing.
//  4. Equal requests in equal order give equal answers and equal records in the backend.
//
// Operations must have passed validate().
class Store {
 public:
  // For how many earlier changes a request removes what they have made unreadable: for more than it
  // makes itself, so that this does not pile up, and for few enough to not delay it.
  static constexpr std::uint64_t kDropsPerChange = 4;

  // Continues with what the backend holds. `known` has page counts of earlier stores, if given.
  // REQUIRES: the backend and `known` outlive it.
  explicit Store(Backend& backend, const PageCounts* known = nullptr);
  // Whether the backend holds a store that this version can continue with.
  static bool is_saved_in(const Backend& backend);

  Answer<OperationResponse> apply(const Operation& operation);
  // REQUIRES: the operation only reads.
  Answer<OperationResponse> read(const Operation& operation, const Reading& reading);
  // As apply(). If the returned keys need more memory than `bytes_max`, `is_whole` becomes false,
  // and the response lacks all keys and `more`. The changes are the same in both cases.
  Answer<OperationResponse> write(const Operation& operation, std::uint64_t bytes_max,
                                  bool& is_whole);
  // What the operation would cost at most if it were applied now. The count of returned bytes stops
  // above `bytes_max`.
  Cost measure(const Operation& operation, std::uint64_t bytes_max) const;
  // No revision before this one can be read any more. Returns the present revision.
  Answer<Revision> compact(std::int64_t revision);
  // Removes what up to `changes_max` compacted changes have made unreadable, without waiting for
  // later writes to do that. Returns `from` of the next call, or nothing when all is removed.
  std::optional<Position> sweep(Position from, std::uint64_t changes_max);
  // Makes a revision without changes, at least this one, and compacts all before it.
  void skip_to(Revision revision);

  // A lease has a time to live of `ttl` seconds, which somebody else counts (nodes/service/lease).
  // Puts attach keys to it.
  Answer<Revision> grant(LeaseId lease, std::int64_t ttl);
  // Deletes the lease and its keys, these in one revision (R-etcd-6).
  Answer<Revision> revoke(LeaseId lease);
  std::optional<std::int64_t> ttl_of(LeaseId lease) const;
  std::vector<std::pair<LeaseId, std::int64_t>> leases() const;  // with their times to live
  // Records the seconds that a lease has left. Zero removes this checkpoint.
  void set_checkpoint(LeaseId lease, std::int64_t left);
  std::vector<std::pair<LeaseId, std::int64_t>> checkpoints() const;
  std::vector<Bytes> keys_of(LeaseId lease) const;
  // Shows them in their order, beginning with `from`. False: `visit` has returned false.
  bool visit_keys_of(LeaseId lease, BytesView from,
                     const std::function<bool(BytesView key)>& visit) const;

  // Writes to the backend what the next Store on it needs.
  void save();
  // After another store has changed the same records.
  void continue_from(const Store& other);
  // The page counts that this store has found itself, which it then forgets.
  PageCounts take_pages() { return std::exchange(pages_, {}); }
  // Any store of the same history can use them, unless the backend has failed.
  const Gaps& gaps() const { return gaps_; }
  void set_gaps(Gaps gaps) { gaps_ = std::move(gaps); }

  Revision revision() const { return revision_; }
  // The first that can be read; -1: there was no compaction.
  std::int64_t compacted() const { return compacted_; }
  // Whether sweep() would find changes from before the compacted revision.
  bool has_compacted_changes() const { return number_of(dropped_.revision) < compacted_; }
  // The changes before it are removed.
  Position dropped() const { return dropped_; }
  // Of all changes and compactions in their order.
  std::uint64_t digest() const { return digest_; }
  // Of the versions that this store has written.
  std::uint64_t written_bytes() const { return written_bytes_; }
  const Tally& tally() const { return tally_; }

 private:
  friend class HistoryLoader;

  // Which branch each transaction takes, nested ones included, in the order in which they are met.
  using Branches = std::vector<bool>;
  // The present version of a key that is about to be deleted.
  struct Deleted {
    Bytes key;
    Position position;
    LeaseId lease;
  };

  void choose(const Operation& operation, Branches& branches) const;
  bool holds(const Compare& compare) const;

  std::optional<Refusal> refusal_of(const RangeRequest& range) const;
  std::optional<Refusal> refusal_of(const PutRequest& put) const;
  std::optional<Refusal> refusal_of(const Operation& operation,
                                    Branches::const_iterator& branch) const;

  RangeResponse execute(const RangeRequest& request);
  PutResponse execute(const PutRequest& request);
  DeleteResponse execute(const DeleteRequest& request);
  TxnResponse execute(const TxnRequest& request, Branches::const_iterator& branch);
  OperationResponse execute(const Operation& operation, Branches::const_iterator& branch);

  GapMemory gap_memory() const { return {&gaps_, {revision_.next(), changes_}, compacted_}; }
  std::uint64_t count(const KeyRange& keys, Revision at);
  std::uint64_t count_anew(const KeyRange& keys, Revision at) const;
  void read_in_order(const RangeRequest& request, Revision at, RangeResponse& response);
  // Counts a key of the response. False: it exceeds the limit.
  bool has_room_for(const KeyScan& scan);
  bool is_over_limit() const { return reading_ != nullptr && read_bytes_ > reading_->bytes_max; }
  std::uint64_t count_page(const KeyRange& keys, Revision at, BytesView last, std::uint64_t passed);
  // What a request sees that has made changes already: their revision.
  Revision present() const { return changes_ == 0 ? revision_ : revision_.next(); }
  void change(BytesView key, Position before, const Bytes& record);
  std::vector<Deleted> find_all(std::vector<Bytes> keys) const;
  void delete_key(const Deleted& deleted);
  void attach(BytesView key, LeaseId before, LeaseId after);
  void finish_request();
  void drop_unreadable(std::uint64_t changes_max);
  bool drop_slice(std::uint64_t& changes_max);

  Backend& backend_;
  KeyCounts counts_;
  const PageCounts* known_;
  PageCounts pages_;
  mutable Gaps gaps_;
  Revision revision_{1};
  std::int64_t compacted_ = -1;
  Position dropped_;  // what the changes before it have made unreadable is removed
  std::uint64_t digest_ = 0;
  std::uint32_t changes_ = 0;         // of the request that is being executed
  const Reading* reading_ = nullptr;  // during read() and write()
  bool needs_counts_ = false;         // also of the ranges that exceed the limit
  std::uint64_t written_bytes_ = 0;
  std::uint64_t read_bytes_ = 0;
  Tally tally_;
};

}  // namespace plumbline::mvcc
