#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/etcd/mvcc/refusal.h"
#include "nodes/etcd/mvcc/request.h"

namespace plumbline::mvcc {

struct KeyValue {
  Bytes key;
  Bytes value;
  Revision create_revision;  // of the put that made the key
  Revision mod_revision;     // of the last put
  std::int64_t version = 0;  // the number of puts since the key was made
  LeaseId lease;

  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// `revision` is that of the store after the request.
struct RangeResponse {
  Revision revision;
  std::vector<KeyValue> kvs;
  bool more = false;        // the limit has cut off keys
  std::uint64_t count = 0;  // all keys in the range, whatever limit and filters leave out
};

struct PutResponse {
  Revision revision;
  std::optional<KeyValue> prev_kv;
};

struct DeleteResponse {
  Revision revision;
  std::uint64_t deleted = 0;
  std::vector<KeyValue> prev_kvs;
};

struct OperationResponse;

// Within another transaction it has no revision of its own.
struct TxnResponse {
  Revision revision;
  bool succeeded = false;  // all compares held
  std::vector<OperationResponse> responses;
};

struct OperationResponse {
  std::variant<RangeResponse, PutResponse, DeleteResponse, TxnResponse> response;
};

// A refused request has changed nothing.
template <class Response>
using Answer = std::variant<Response, Refusal>;

}  // namespace plumbline::mvcc
