// A short write may name far more data than any member has memory for.

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "nodes/etcd/mvcc/range.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

void remove_keys(OperationResponse& one) {
  if (auto* range = std::get_if<RangeResponse>(&one.response)) {
    *range = {.revision = range->revision, .count = range->count};
  } else if (auto* put = std::get_if<PutResponse>(&one.response)) {
    put->prev_kv.reset();
  } else if (auto* erase = std::get_if<DeleteResponse>(&one.response)) {
    erase->prev_kvs.clear();
  } else {
    for (OperationResponse& nested : std::get<TxnResponse>(one.response).responses) {
      remove_keys(nested);
    }
  }
}

// Adds up the operations of the chosen branches. Keys that an earlier one deletes still count.
class Estimate {
 public:
  Estimate(const Backend& backend, const GapMemory& gaps, std::vector<bool> branches,
           std::uint64_t bytes_max)
      : backend_(backend), gaps_(gaps), branches_(std::move(branches)), bytes_max_(bytes_max) {}

  void add_operation(const Operation& operation) {
    bytes_ += kTakenKeyBytes;
    std::visit([this](const auto& request) { this->add(request); }, operation.request);
  }
  Cost cost() const { return {bytes_, kept_}; }

 private:
  // A kept value is written again: to a batch, which grows by doubling, and to a write buffer.
  static constexpr int kCopiesOfKeptValue = 3;

  void add(std::monostate /*nothing*/) {}
  void add(const TxnRequest& txn) {
    for (const Operation& one : branches_[next_branch_++] ? txn.success : txn.failure) {
      add_operation(one);
    }
  }
  void add(const DeleteRequest& erase) {
    if (erase.prev_kv) add(RangeRequest{.keys = erase.keys});
  }
  void add(const PutRequest& put) {
    const RangeRequest present{.keys = {put.key, {}}};
    if (put.prev_kv) add(present);
    if (put.ignore_value) kept_ += kCopiesOfKeptValue * size_of(present);
    puts_.push_back(&put);
  }
  void add(const RangeRequest& range) {
    if (!range.count_only) bytes_ += size_of(range);
  }

  std::uint64_t size_of(const RangeRequest& range) const {
    const bool sorts = !range.in_order_of_keys();
    const auto cost_of = [&](BytesView key, std::size_t value_bytes) {
      return kTakenKeyBytes + key.size() + (range.keys_only ? 0 : value_bytes);
    };
    std::uint64_t sum = 0;
    std::uint64_t largest = 0;
    std::uint64_t keys = 0;
    const Revision present = gaps_.next_change.revision.previous();
    KeyScan scan(backend_, range.keys, range.revision > 0 ? Revision(range.revision) : present,
                 gaps_);
    while (bytes_ + sum <= bytes_max_ && (sorts || keys < limit_of(range)) && scan.next()) {
      if (!passes(range, scan)) continue;
      const std::uint64_t cost = cost_of(scan.key(), scan.value_bytes());
      largest = std::max(largest, cost);
      keys = std::min<std::uint64_t>(keys + 1, limit_of(range));
      sum = std::min(sum + cost, keys * largest);
    }
    for (const PutRequest* const put : puts_) {
      if (range.keys.contains(put->key)) sum += cost_of(put->key, put->value.size());
    }
    return sum;
  }

  const Backend& backend_;
  const GapMemory gaps_;
  const std::vector<bool> branches_;
  const std::uint64_t bytes_max_;
  std::size_t next_branch_ = 0;
  std::vector<const PutRequest*> puts_;  // later ranges see them
  std::uint64_t bytes_ = 0;
  std::uint64_t kept_ = 0;
};

}  // namespace

Answer<OperationResponse> Store::write(const Operation& operation, std::uint64_t bytes_max,
                                       bool& is_whole) {
  const Reading reading{.bytes_max = bytes_max};
  reading_ = &reading;
  read_bytes_ = 0;
  needs_counts_ = true;
  Answer<OperationResponse> answer = apply(operation);
  auto* const response = std::get_if<OperationResponse>(&answer);
  is_whole = response == nullptr || !is_over_limit();
  if (!is_whole) remove_keys(*response);
  needs_counts_ = false;
  reading_ = nullptr;
  return answer;
}

bool Store::has_room_for(const KeyScan& scan) {
  if (!is_over_limit()) read_bytes_ += memory_for(scan.key().size() + scan.value_bytes());
  return !is_over_limit();
}

Cost Store::measure(const Operation& operation, std::uint64_t bytes_max) const {
  Branches branches;
  choose(operation, branches);
  Estimate estimate(backend_, gap_memory(), std::move(branches), bytes_max);
  estimate.add_operation(operation);
  return estimate.cost();
}

}  // namespace plumbline::mvcc
