#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/key_range.h"

// Requests with the meaning, the names and the numbers of etcd's v3 API. Revisions in requests are
// the numbers that clients send, which need not exist.
namespace plumbline::mvcc {

// As clients see it.
constexpr std::int64_t number_of(Revision revision) {
  return static_cast<std::int64_t>(revision.value);
}

enum class SortOrder : int { kNone, kAscend, kDescend };
enum class SortTarget : int { kKey, kVersion, kCreate, kMod, kValue };

struct RangeRequest {
  KeyRange keys;
  std::int64_t limit = 0;     // of the returned keys; 0 or less: none
  std::int64_t revision = 0;  // 0 or less: the present
  SortOrder order = SortOrder::kNone;
  SortTarget target = SortTarget::kKey;
  bool keys_only = false;
  bool count_only = false;
  std::int64_t min_mod_revision = 0;  // 0: no bound, for each of these
  std::int64_t max_mod_revision = 0;
  std::int64_t min_create_revision = 0;
  std::int64_t max_create_revision = 0;

  bool in_order_of_keys() const {
    return target == SortTarget::kKey && order != SortOrder::kDescend;
  }
};

struct PutRequest {
  Bytes key;
  Bytes value;
  LeaseId lease;  // the key is deleted when it ends
  bool prev_kv = false;
  bool ignore_value = false;  // keep the present value; the key must exist
  bool ignore_lease = false;  // keep the present lease; the key must exist
};

struct DeleteRequest {
  KeyRange keys;
  bool prev_kv = false;
};

enum class Relation : int { kEqual, kGreater, kLess, kNotEqual };
enum class CompareTarget : int { kVersion, kCreate, kMod, kValue, kLease };

// Holds if it does for each key in the range. An absent key has version, revisions and lease 0, and
// no value that anything could be compared with.
struct Compare {
  KeyRange keys;
  Relation relation = Relation::kEqual;
  CompareTarget target = CompareTarget::kVersion;
  std::int64_t number = 0;  // for all targets but the value
  Bytes value;
};

struct Operation;

// If all compares hold, `success` is executed, otherwise `failure`.
struct TxnRequest {
  std::vector<Compare> compares;
  std::vector<Operation> success;
  std::vector<Operation> failure;
};

// An operation of a client that sent none, or one of a later version, is monostate.
struct Operation {
  std::variant<std::monostate, RangeRequest, PutRequest, DeleteRequest, TxnRequest> request;
};

}  // namespace plumbline::mvcc
