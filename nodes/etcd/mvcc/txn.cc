#include <algorithm>
#include <compare>
#include <type_traits>

#include "nodes/base/assert.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

// Of numbers that no request of this version has, as in etcd: an unknown target is equal, and an
// unknown relation holds.
bool related(std::strong_ordering order, Relation relation) {
  switch (relation) {
    case Relation::kEqual: return order == 0;
    case Relation::kGreater: return order > 0;
    case Relation::kLess: return order < 0;
    case Relation::kNotEqual: return order != 0;
  }
  return true;
}

std::strong_ordering compared(const Version& version, Revision mod, const Compare& compare) {
  switch (compare.target) {
    case CompareTarget::kVersion: return version.version <=> compare.number;
    case CompareTarget::kCreate: return number_of(version.create_revision) <=> compare.number;
    case CompareTarget::kMod: return number_of(mod) <=> compare.number;
    case CompareTarget::kValue: return version.value <=> BytesView(compare.value);
    case CompareTarget::kLease: return version.lease.value <=> compare.number;
  }
  return std::strong_ordering::equal;
}

const std::vector<Operation>& operations(const TxnRequest& txn, bool succeeded) {
  return succeeded ? txn.success : txn.failure;
}

}  // namespace

void Store::choose(const Operation& operation, Branches& branches) const {
  const auto* txn = std::get_if<TxnRequest>(&operation.request);
  if (txn == nullptr) return;
  const bool succeeded = std::all_of(txn->compares.begin(), txn->compares.end(),
                                     [&](const Compare& compare) { return holds(compare); });
  branches.push_back(succeeded);
  for (const Operation& nested : operations(*txn, succeeded)) choose(nested, branches);
}

bool Store::holds(const Compare& compare) const {
  if (compare.keys.single() && compare.target != CompareTarget::kValue) {
    const Head head = backend_.head_of(compare.keys.key).value_or(Head());
    return related(compared(head.version, head.position.revision, compare), compare.relation);
  }
  KeyScan scan(backend_, compare.keys, KeyScan::kNewest, gap_memory());
  if (!scan.next()) {
    // As in etcd, the numbers of an absent key are 0, and each comparison of its value fails.
    return compare.target != CompareTarget::kValue &&
           related(compared(Version(), Revision(), compare), compare.relation);
  }
  do {
    const Version version =
        compare.target == CompareTarget::kValue ? scan.version() : scan.head().version;
    const auto order = compared(version, scan.mod_revision(), compare);
    if (!related(order, compare.relation)) return false;
  } while (scan.next());
  return true;
}

std::optional<Refusal> Store::refusal_of(const Operation& operation,
                                         Branches::const_iterator& branch) const {
  if (const auto* range = std::get_if<RangeRequest>(&operation.request)) return refusal_of(*range);
  if (const auto* put = std::get_if<PutRequest>(&operation.request)) return refusal_of(*put);
  const auto* txn = std::get_if<TxnRequest>(&operation.request);
  if (txn == nullptr) return std::nullopt;
  for (const Operation& nested : operations(*txn, *branch++)) {
    if (const auto refusal = refusal_of(nested, branch)) return refusal;
  }
  return std::nullopt;
}

TxnResponse Store::execute(const TxnRequest& request, Branches::const_iterator& branch) {
  TxnResponse response;
  response.succeeded = *branch++;
  // All operations share one revision, so no read and no watcher sees a part of the transaction.
  for (const Operation& operation : operations(request, response.succeeded)) {
    response.responses.push_back(execute(operation, branch));
  }
  return response;
}

OperationResponse Store::execute(const Operation& operation, Branches::const_iterator& branch) {
  return std::visit(
      [&](const auto& request) -> OperationResponse {
        using Request = std::decay_t<decltype(request)>;
        if constexpr (std::is_same_v<Request, std::monostate>) {
          PLUMB_ASSERT(false, "validate() refuses an empty operation");
          return {};
        } else if constexpr (std::is_same_v<Request, TxnRequest>) {
          return {execute(request, branch)};
        } else {
          return {execute(request)};
        }
      },
      operation.request);
}

}  // namespace plumbline::mvcc
