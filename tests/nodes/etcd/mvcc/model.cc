#include "tests/nodes/etcd/mvcc/model.h"

#include <algorithm>
#include <optional>
#include <tuple>

namespace plumbline::mvcc::testing {
namespace {

bool contains(const KeyRange& keys, const Bytes& key) {
  if (keys.end.empty()) return key == keys.key;
  return key >= keys.key && (keys.end == Bytes(1, '\0') || key < keys.end);
}

std::vector<KeyValue> in_range(const std::map<Bytes, KeyValue>& state, const KeyRange& keys) {
  std::vector<KeyValue> found;
  for (const auto& [key, kv] : state) {
    if (contains(keys, key)) found.push_back(kv);
  }
  return found;
}

// What a key has of a target: numbers, or a value.
std::tuple<std::int64_t, Bytes> field(const KeyValue& kv, CompareTarget target) {
  switch (target) {
    case CompareTarget::kVersion: return {kv.version, {}};
    case CompareTarget::kCreate: return {number_of(kv.create_revision), {}};
    case CompareTarget::kMod: return {number_of(kv.mod_revision), {}};
    case CompareTarget::kValue: return {0, kv.value};
    case CompareTarget::kLease: return {kv.lease.value, {}};
  }
  return {};
}

std::tuple<std::int64_t, Bytes> field(const KeyValue& kv, SortTarget target) {
  switch (target) {
    case SortTarget::kKey: return {0, kv.key};
    case SortTarget::kVersion: return {kv.version, {}};
    case SortTarget::kCreate: return {number_of(kv.create_revision), {}};
    case SortTarget::kMod: return {number_of(kv.mod_revision), {}};
    case SortTarget::kValue: return {0, kv.value};
  }
  return {};
}

bool filtered_out(const RangeRequest& range, const KeyValue& kv) {
  const std::int64_t mod = number_of(kv.mod_revision);
  const std::int64_t create = number_of(kv.create_revision);
  return (range.min_mod_revision != 0 && mod < range.min_mod_revision) ||
         (range.max_mod_revision != 0 && mod > range.max_mod_revision) ||
         (range.min_create_revision != 0 && create < range.min_create_revision) ||
         (range.max_create_revision != 0 && create > range.max_create_revision);
}

}  // namespace

Answer<OperationResponse> Model::apply(const Operation& operation) {
  next_ = states_.back();
  changed_ = false;
  if (const auto refusal = refusal_of(operation)) return *refusal;
  OperationResponse response = execute(operation);
  if (changed_) states_.push_back(next_);
  if (auto* txn = std::get_if<TxnResponse>(&response.response)) txn->revision = revision();
  return response;
}

Answer<Revision> Model::compact(std::int64_t revision) {
  if (revision <= compacted_) return Refusal::kCompacted;
  if (revision > number_of(this->revision())) return Refusal::kFutureRevision;
  compacted_ = revision;
  return this->revision();
}

Answer<Revision> Model::grant(LeaseId lease, std::int64_t ttl) {
  if (!leases_.emplace(lease, ttl).second) return Refusal::kLeaseExists;
  return revision();
}

Answer<Revision> Model::revoke(LeaseId lease) {
  if (leases_.erase(lease) == 0) return Refusal::kLeaseNotFound;
  State rest = states_.back();
  std::erase_if(rest, [&](const auto& entry) { return entry.second.lease == lease; });
  if (rest.size() != states_.back().size()) states_.push_back(rest);
  return revision();
}

bool Model::holds(const Compare& compare) const {
  std::vector<KeyValue> kvs = in_range(states_.back(), compare.keys);
  if (kvs.empty() && compare.target == CompareTarget::kValue) return false;
  if (kvs.empty()) kvs.emplace_back();
  const std::tuple operand(compare.number, compare.value);
  return std::all_of(kvs.begin(), kvs.end(), [&](const KeyValue& kv) {
    const auto found = field(kv, compare.target);
    switch (compare.relation) {
      case Relation::kEqual: return found == operand;
      case Relation::kGreater: return found > operand;
      case Relation::kLess: return found < operand;
      case Relation::kNotEqual: return found != operand;
    }
    return true;
  });
}

const std::vector<Operation>& Model::branch_of(const TxnRequest& txn) const {
  const bool succeeded = std::all_of(txn.compares.begin(), txn.compares.end(),
                                     [&](const Compare& compare) { return holds(compare); });
  return succeeded ? txn.success : txn.failure;
}

std::optional<Refusal> Model::refusal_of(const Operation& operation) const {
  if (const auto* range = std::get_if<RangeRequest>(&operation.request)) {
    if (range->revision > number_of(revision())) return Refusal::kFutureRevision;
    if (range->revision > 0 && range->revision < compacted_) return Refusal::kCompacted;
  }
  if (const auto* put = std::get_if<PutRequest>(&operation.request)) {
    if (put->lease && leases_.count(put->lease) == 0) return Refusal::kLeaseNotFound;
    const bool keeps = put->ignore_value || put->ignore_lease;
    if (keeps && states_.back().count(put->key) == 0) return Refusal::kKeyNotFound;
  }
  if (const auto* txn = std::get_if<TxnRequest>(&operation.request)) {
    for (const Operation& nested : branch_of(*txn)) {
      if (const auto refusal = refusal_of(nested)) return refusal;
    }
  }
  return std::nullopt;
}

OperationResponse Model::execute(const Operation& operation) {
  if (const auto* range = std::get_if<RangeRequest>(&operation.request)) return {execute(*range)};
  if (const auto* put = std::get_if<PutRequest>(&operation.request)) return {execute(*put)};
  if (const auto* erase = std::get_if<DeleteRequest>(&operation.request)) return {execute(*erase)};
  return {execute(std::get<TxnRequest>(operation.request))};
}

RangeResponse Model::execute(const RangeRequest& range) {
  const State& state = range.revision > 0 && range.revision <= number_of(revision())
                           ? states_[range.revision]
                           : next_;
  std::vector<KeyValue> kvs = in_range(state, range.keys);
  RangeResponse response{.revision = Revision(revision().value + changed_), .count = kvs.size()};
  if (range.count_only) return response;
  std::erase_if(kvs, [&](const KeyValue& kv) { return filtered_out(range, kv); });
  std::stable_sort(kvs.begin(), kvs.end(), [&](const KeyValue& a, const KeyValue& b) {
    const auto left = field(a, range.target);
    const auto right = field(b, range.target);
    return range.order == SortOrder::kDescend ? left > right : left < right;
  });
  response.more = range.limit > 0 && kvs.size() > static_cast<std::size_t>(range.limit);
  if (response.more) kvs.resize(range.limit);
  for (KeyValue& kv : kvs) {
    if (range.keys_only) kv.value.clear();
  }
  response.kvs = std::move(kvs);
  return response;
}

PutResponse Model::execute(const PutRequest& put) {
  PutResponse response;
  const auto before = next_.find(put.key);
  KeyValue kv{
      .key = put.key, .value = put.value, .create_revision = revision().next(), .lease = put.lease};
  if (before != next_.end()) {
    if (put.prev_kv) response.prev_kv = before->second;
    kv = before->second;
    if (!put.ignore_value) kv.value = put.value;
    if (!put.ignore_lease) kv.lease = put.lease;
  }
  ++kv.version;
  kv.mod_revision = response.revision = revision().next();
  next_[put.key] = kv;
  changed_ = true;
  return response;
}

DeleteResponse Model::execute(const DeleteRequest& erase) {
  DeleteResponse response;
  const std::vector<KeyValue> gone = in_range(next_, erase.keys);
  for (const KeyValue& kv : gone) next_.erase(kv.key);
  changed_ = changed_ || !gone.empty();
  response.deleted = gone.size();
  response.revision = Revision(revision().value + changed_);
  if (erase.prev_kv) response.prev_kvs = gone;
  return response;
}

TxnResponse Model::execute(const TxnRequest& txn) {
  TxnResponse response;
  const std::vector<Operation>& branch = branch_of(txn);
  response.succeeded = &branch == &txn.success;
  for (const Operation& operation : branch) response.responses.push_back(execute(operation));
  return response;
}

}  // namespace plumbline::mvcc::testing
