#include "nodes/etcd/mvcc/selection.h"

#include <algorithm>
#include <compare>
#include <tuple>
#include <utility>

#include "nodes/etcd/mvcc/range.h"

namespace plumbline::mvcc {
namespace {

// Values that are equal so far are read again to compare them.
constexpr std::size_t kRankedValueBytes = 128;

}  // namespace

Selection::Selection(RangeRequest range, Revision at, std::optional<std::uint32_t> sub)
    : range_(std::move(range)), at_(at), sub_(sub), left_(limit_of(range_)) {}

KeyScan Selection::scan_of(const Backend& backend, const KeyRange& keys) const {
  if (sub_) return KeyScan::after(backend, keys, {at_, *sub_});
  return {backend, keys, at_};
}

Selection Selection::in_any_order() const {
  if (range_.limit > 0) return *this;  // the order decides which keys it returns
  RangeRequest unsorted = range_;
  unsorted.order = SortOrder::kNone;
  unsorted.target = SortTarget::kKey;
  return {std::move(unsorted), at_, sub_};
}

void Selection::visit(const Backend& backend, std::uint64_t sort_bytes, const Take& take) {
  if (is_done_) return;
  is_done_ = range_.in_order_of_keys() ? visit_in_order(backend, take)
                                       : visit_sorted(backend, sort_bytes, take);
  if (is_done_) run_ = std::vector<Rank>();
}

std::uint64_t Selection::run_bytes() const {
  std::uint64_t bytes = run_.capacity() * sizeof(Rank);
  for (const Rank& rank : run_) bytes += rank.key.size() + rank.value.size();
  return bytes;
}

void Selection::forget_run() {
  if (!run_.empty()) {
    first_unshown_ = std::move(run_.back());
    end_of_run_.reset();
    is_last_run_ = false;
  }
  run_ = std::vector<Rank>();
}

bool Selection::visit_in_order(const Backend& backend, const Take& take) {
  for (KeyScan scan = scan_of(backend, range_.keys); scan.next();) {
    if (!passes(range_, scan)) continue;
    has_more_ = left_ == 0;
    if (has_more_) break;
    if (Bytes key = scan.key(); !take(key, scan)) {
      range_.keys.key = std::move(key);
      return false;
    }
    --left_;
  }
  return true;
}

bool Selection::visit_sorted(const Backend& backend, std::uint64_t sort_bytes, const Take& take) {
  for (;; run_.pop_back(), --left_) {
    if (run_.empty() && !is_last_run_) sort_next_run(backend, sort_bytes);
    has_more_ = !run_.empty() && left_ == 0;
    if (run_.empty() || has_more_) return true;
    KeyScan one = scan_of(backend, {run_.back().key, {}});
    if (!one.next()) return true;  // the backend has failed
    if (!take(run_.back().key, one)) return false;
  }
}

// A backend that fails changes the order. Unlike std::sort, a heap then stays within its bounds.
void Selection::sort_next_run(const Backend& backend, std::uint64_t sort_bytes) {
  const auto before = [&](const Rank& a, const Rank& b) { return is_before(backend, a, b); };
  std::optional<Rank> first_left_out;
  std::uint64_t bytes = 0;
  for (KeyScan scan = scan_of(backend, range_.keys); scan.next();) {
    if (!passes(range_, scan)) continue;
    Rank rank = rank_of(scan);
    if (first_left_out && !before(rank, *first_left_out)) continue;
    if (end_of_run_ && !before(*end_of_run_, rank)) continue;
    if (first_unshown_ && before(rank, *first_unshown_)) continue;
    bytes += rank.memory();
    run_.push_back(std::move(rank));
    std::ranges::push_heap(run_, before);
    // One key beyond the limit shows that there are more.
    while (run_.size() > 1 && (bytes > sort_bytes || run_.size() - 1 > left_)) {
      std::ranges::pop_heap(run_, before);
      first_left_out = std::move(run_.back());
      run_.pop_back();
      bytes -= first_left_out->memory();
    }
  }
  std::ranges::sort_heap(run_, before);
  std::ranges::reverse(run_);
  is_last_run_ = !first_left_out;
  if (!run_.empty()) end_of_run_ = run_.front();
}

Selection::Rank Selection::rank_of(const KeyScan& scan) const {
  Rank rank{scan.key()};
  switch (range_.target) {
    case SortTarget::kKey: break;
    case SortTarget::kVersion: rank.number = scan.head().version.version; break;
    case SortTarget::kCreate: rank.number = number_of(scan.head().version.create_revision); break;
    case SortTarget::kMod: rank.number = number_of(scan.mod_revision()); break;
    case SortTarget::kValue: rank.value = scan.version().value.substr(0, kRankedValueBytes); break;
  }
  return rank;
}

// As in read_sorted(), keys that are equal in the target stay in the order of keys.
bool Selection::is_before(const Backend& backend, const Rank& a, const Rank& b) const {
  std::strong_ordering order = range_.target == SortTarget::kKey
                                   ? a.key <=> b.key
                                   : std::tie(a.number, a.value) <=> std::tie(b.number, b.value);
  if (order == 0 && a.value.size() == kRankedValueBytes) {
    KeyScan of_a = scan_of(backend, {a.key, {}});
    KeyScan of_b = scan_of(backend, {b.key, {}});
    if (of_a.next() && of_b.next()) order = of_a.version().value <=> of_b.version().value;
  }
  if (order == 0) return a.key < b.key;
  return range_.order == SortOrder::kDescend ? order > 0 : order < 0;
}

}  // namespace plumbline::mvcc
