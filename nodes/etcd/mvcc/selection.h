#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/request.h"

namespace plumbline::mvcc {

// The keys that a range returns, in the order that it asks for, a few at a time. Its memory does
// not depend on the length of the range: a sorted one is scanned again for each run of keys.
class Selection {
 public:
  // The keys are as they were at the end of the revision `at`, or just after its change `sub`.
  Selection(RangeRequest range, Revision at, std::optional<std::uint32_t> sub = std::nullopt);

  // Shows the next keys until `take` returns false, and that key again in the next call. It keeps
  // about `sort_bytes` of a sorted range. REQUIRES: all calls get the same records.
  using Take = std::function<bool(BytesView key, const KeyScan& scan)>;
  void visit(const Backend& backend, std::uint64_t sort_bytes, const Take& take);
  bool is_done() const { return is_done_; }
  // The memory of the sorted keys that were not shown yet. After forget_run(), they cost a scan.
  std::uint64_t run_bytes() const;
  void forget_run();
  // The limit of the range has cut off keys. REQUIRES: is_done().
  bool has_more() const { return has_more_; }

  const RangeRequest& range() const { return range_; }
  KeyScan scan_of(const Backend& backend, const KeyRange& keys) const;
  // The same keys, in the order that is cheapest to read. REQUIRES: none was visited.
  Selection in_any_order() const;

 private:
  // What decides about the place of a key.
  struct Rank {
    std::uint64_t memory() const { return 2 * sizeof(Rank) + key.size() + value.size(); }

    Bytes key;
    std::int64_t number = 0;
    Bytes value = {};  // its beginning
  };

  // These two return false if `take` has.
  bool visit_in_order(const Backend& backend, const Take& take);
  bool visit_sorted(const Backend& backend, std::uint64_t sort_bytes, const Take& take);
  void sort_next_run(const Backend& backend, std::uint64_t sort_bytes);
  Rank rank_of(const KeyScan& scan) const;
  bool is_before(const Backend& backend, const Rank& a, const Rank& b) const;

  RangeRequest range_;  // in the order of keys, it begins with the next one
  Revision at_;
  std::optional<std::uint32_t> sub_;
  std::size_t left_;  // until the limit
  bool is_done_ = false;
  bool has_more_ = false;
  std::vector<Rank> run_;  // the next keys, the first one last
  std::optional<Rank> end_of_run_;
  std::optional<Rank> first_unshown_;  // at the last forget_run()
  bool is_last_run_ = false;
};

}  // namespace plumbline::mvcc
