#include "nodes/etcd/mvcc/validate.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

namespace plumbline::mvcc {
namespace {

std::optional<Refusal> check(const Operation& operation, std::size_t operations_max);

std::optional<Refusal> check(std::monostate /*nothing*/, std::size_t /*operations_max*/) {
  return Refusal::kKeyNotFound;
}

std::optional<Refusal> check(const RangeRequest& range, std::size_t /*operations_max*/) {
  if (range.keys.key.empty()) return Refusal::kEmptyKey;
  const bool known = range.order >= SortOrder::kNone && range.order <= SortOrder::kDescend &&
                     range.target >= SortTarget::kKey && range.target <= SortTarget::kValue;
  return known ? std::nullopt : std::optional(Refusal::kInvalidSort);
}

std::optional<Refusal> check(const PutRequest& put, std::size_t /*operations_max*/) {
  if (put.key.empty()) return Refusal::kEmptyKey;
  if (put.ignore_value && !put.value.empty()) return Refusal::kValueProvided;
  if (put.ignore_lease && put.lease) return Refusal::kLeaseProvided;
  return std::nullopt;
}

std::optional<Refusal> check(const DeleteRequest& erase, std::size_t /*operations_max*/) {
  return erase.keys.key.empty() ? std::optional(Refusal::kEmptyKey) : std::nullopt;
}

std::optional<Refusal> check(const TxnRequest& txn, std::size_t operations_max) {
  const std::size_t longest =
      std::max({txn.compares.size(), txn.success.size(), txn.failure.size()});
  if (longest > operations_max) return Refusal::kTooManyOperations;
  for (const Compare& compare : txn.compares) {
    if (compare.keys.key.empty()) return Refusal::kEmptyKey;
  }
  for (const auto* branch : {&txn.success, &txn.failure}) {
    for (const Operation& operation : *branch) {
      if (const auto refusal = check(operation, operations_max - longest)) return refusal;
    }
  }
  return std::nullopt;
}

std::optional<Refusal> check(const Operation& operation, std::size_t operations_max) {
  return std::visit([&](const auto& request) { return check(request, operations_max); },
                    operation.request);
}

// The union of ranges of keys, as ranges that do not touch.
class KeySet {
 public:
  // A range without an end counts as empty, as in etcd: clients rely on a transaction that deletes
  // all keys and puts some.
  void add(const KeyRange& keys) {
    if (keys.single()) {
      single_.insert(keys.key);
    } else if (keys.key < keys.end) {
      add(keys.key, keys.end);
    }
  }
  void merge(KeySet&& other) {
    single_.merge(other.single_);
    for (const auto& [begin, end] : other.ranges_) add(begin, end);
  }
  bool contains(BytesView key) const {
    const auto behind = ranges_.upper_bound(key);
    return single_.count(key) != 0 ||
           (behind != ranges_.begin() && key < std::prev(behind)->second);
  }

 private:
  void add(BytesView begin, BytesView end) {
    auto at = ranges_.upper_bound(begin);
    if (at != ranges_.begin() && std::prev(at)->second >= begin) begin = (--at)->first;
    while (at != ranges_.end() && at->first <= end) {
      end = std::max(end, at->second);
      at = ranges_.erase(at);
    }
    ranges_.emplace_hint(at, begin, end);
  }

  std::set<BytesView> single_;
  std::map<BytesView, BytesView> ranges_;  // end by begin
};

struct Writes {
  std::set<BytesView> puts;
  KeySet deletes;

  bool clash_with_puts(const std::set<BytesView>& others) const {
    return std::any_of(others.begin(), others.end(), [&](BytesView key) {
      return puts.count(key) != 0 || deletes.contains(key);
    });
  }
};

// False if a key is put twice, or put and deleted. Not seen, as in etcd, is a delete in a nested
// transaction after a put in another one.
bool gather(const std::vector<Operation>& operations, Writes& all) {
  for (const Operation& operation : operations) {
    if (const auto* erase = std::get_if<DeleteRequest>(&operation.request)) {
      all.deletes.add(erase->keys);
    }
  }
  for (const Operation& operation : operations) {
    const auto* txn = std::get_if<TxnRequest>(&operation.request);
    if (txn == nullptr) continue;
    // Only one of them will be executed, so both may put the same key.
    Writes success;
    Writes failure;
    if (!gather(txn->success, success) || !gather(txn->failure, failure)) return false;
    if (all.clash_with_puts(success.puts) || all.clash_with_puts(failure.puts)) return false;
    for (Writes* branch : {&success, &failure}) {
      all.puts.merge(branch->puts);
      all.deletes.merge(std::move(branch->deletes));
    }
  }
  for (const Operation& operation : operations) {
    const auto* put = std::get_if<PutRequest>(&operation.request);
    if (put == nullptr) continue;
    if (all.deletes.contains(put->key) || !all.puts.insert(put->key).second) return false;
  }
  return true;
}

}  // namespace

std::optional<Refusal> validate(const Operation& operation, std::size_t operations_max) {
  if (const auto refusal = check(operation, operations_max)) return refusal;
  const auto* txn = std::get_if<TxnRequest>(&operation.request);
  if (txn == nullptr) return std::nullopt;
  for (const auto* branch : {&txn->success, &txn->failure}) {
    Writes writes;
    if (!gather(*branch, writes)) return Refusal::kDuplicateKey;
  }
  return std::nullopt;
}

}  // namespace plumbline::mvcc
