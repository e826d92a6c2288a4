#include "nodes/etcd/requests.h"

#include <algorithm>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/etcd/auth/account_requests.h"
#include "nodes/etcd/auth/origin.h"
#include "nodes/etcd/convert.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/etcd/maintenance/maintenance_requests.h"
#include "nodes/etcd/mvcc/range.h"
#include "nodes/etcd/mvcc/validate.h"
#include "nodes/etcd/outline.h"
#include "nodes/etcd/range_response.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

// A command of the map begins with the tag of a Protobuf field, which is never 0.
constexpr char kMark = '\0';
constexpr char kVersion = 1;
constexpr std::size_t kHeadBytes = 3;

struct Parsed {
  Review review;
  std::int64_t compaction = 0;  // of Method::kCompact: the revision
  mvcc::Operation operation;    // of all others
  mvcc::Reading reading;        // if it only reads
};

void set_level(const pb::RangeRequest& range, Review& review) {
  review.read_only = true;
  review.serializable = range.serializable();
  review.names_revision = range.revision() > 0;
}

// As in etcd, a transaction with another one in it is not read-only.
void set_level(const pb::TxnRequest& txn, Review& review) {
  const auto all = [&](const auto& holds) {
    return std::all_of(txn.success().begin(), txn.success().end(), holds) &&
           std::all_of(txn.failure().begin(), txn.failure().end(), holds);
  };
  review.read_only = all([](const pb::RequestOp& one) { return one.has_request_range(); });
  // A transaction that only compares has not asked for a stale answer, although etcd gives one.
  const bool has_operations = txn.success_size() + txn.failure_size() > 0;
  review.serializable = review.read_only && has_operations && all([](const pb::RequestOp& one) {
                          return one.request_range().serializable();
                        });
}

template <class Message>
void set_level(const Message& /*writes*/, Review& /*review*/) {}

std::uint64_t keys_max_of(const mvcc::Operation& operation) {
  const auto keys_in = [](const KeyRange& keys) { return keys.single() ? 1 : UINT32_MAX; };
  if (const auto* put = std::get_if<mvcc::PutRequest>(&operation.request)) {
    return put->prev_kv || put->ignore_value ? 1 : 0;
  }
  if (const auto* erase = std::get_if<mvcc::DeleteRequest>(&operation.request)) {
    return erase->prev_kv ? keys_in(erase->keys) : 0;
  }
  if (const auto* range = std::get_if<mvcc::RangeRequest>(&operation.request)) {
    return range->count_only ? 0 : std::min<std::uint64_t>(keys_in(range->keys), limit_of(*range));
  }
  std::uint64_t keys = 0;
  if (const auto* txn = std::get_if<mvcc::TxnRequest>(&operation.request)) {
    for (const mvcc::Operation& one : txn->success) keys += keys_max_of(one);
    for (const mvcc::Operation& one : txn->failure) keys += keys_max_of(one);
  }
  return keys;
}

template <class Message>
Parsed parse_operation(const Request& request, std::size_t txn_operations_max) {
  std::optional<Message> message = message_in<Message>(request);
  if (!message) return {{.refusal = http2::malformed_request()}};
  Parsed parsed;
  set_level(*message, parsed.review);
  if (parsed.review.read_only) parsed.reading = reading_of(request.message);
  parsed.operation = {etcd::from_wire(std::move(*message))};
  parsed.review.keys_max = keys_max_of(parsed.operation);
  if (const auto refusal = mvcc::validate(parsed.operation, txn_operations_max)) {
    parsed.review.refusal = grpc_status(*refusal);
  }
  return parsed;
}

Parsed parse(const Request& request, std::size_t operations_max = SIZE_MAX) {
  switch (request.method) {
    case Method::kRange: return parse_operation<pb::RangeRequest>(request, operations_max);
    case Method::kPut: return parse_operation<pb::PutRequest>(request, operations_max);
    case Method::kDeleteRange:
      return parse_operation<pb::DeleteRangeRequest>(request, operations_max);
    case Method::kTxn: return parse_operation<pb::TxnRequest>(request, operations_max);
    case Method::kCompact:
      if (const auto message = message_in<pb::CompactionRequest>(request))
        return {.compaction = message->revision()};
      break;
    default: break;
  }
  return {{.refusal = http2::malformed_request()}};
}

template <class Message, class Response>
machine::Answer answer_with(Response response) {
  const Revision revision = response.revision;
  Message message;
  etcd::to_wire(std::move(response), message);
  return {.revision = revision, .value = message.SerializeAsString()};
}

machine::Answer answer(mvcc::RangeResponse&& response) {
  return answer_with<pb::RangeResponse>(std::move(response));
}
machine::Answer answer(mvcc::PutResponse&& response) {
  return answer_with<pb::PutResponse>(std::move(response));
}
machine::Answer answer(mvcc::DeleteResponse&& response) {
  return answer_with<pb::DeleteRangeResponse>(std::move(response));
}
machine::Answer answer(mvcc::TxnResponse&& response) {
  return answer_with<pb::TxnResponse>(std::move(response));
}
machine::Answer answer(mvcc::OperationResponse&& response) {
  return std::visit([](auto& one) { return answer(std::move(one)); }, response.response);
}
machine::Answer answer(Revision revision) { return {.revision = revision, .value = Bytes()}; }

template <class Response>
machine::Answer answer(const mvcc::Store& store, mvcc::Answer<Response>&& result) {
  if (const auto* refusal = std::get_if<mvcc::Refusal>(&result)) {
    return refused(store, *refusal);
  }
  return answer(std::get<Response>(std::move(result)));
}

}  // namespace

Bytes encode(const Request& request) {
  Bytes bytes;
  bytes.reserve(request.origin.size() + kHeadBytes + request.message.size());
  bytes += request.origin;
  bytes += kMark;
  bytes += kVersion;
  bytes += static_cast<char>(request.method);
  return bytes.append(request.message);
}

std::optional<Request> decode(BytesView bytes) {
  const BytesView origin = bytes.substr(0, origin_bytes(bytes));
  bytes.remove_prefix(origin.size());
  if (bytes.size() < kHeadBytes || bytes[0] != kMark || bytes[1] != kVersion) return std::nullopt;
  return Request{static_cast<Method>(bytes[2]), bytes.substr(kHeadBytes), origin};
}

Review review(const Request& request, std::size_t txn_operations_max) {
  if (request.method == Method::kAccounts) return review_account_request(request.message);
  if (is_about_maintenance(request.method)) return review_maintenance_request(request);
  return is_about_leases(request.method) ? review_lease_request(request)
                                         : parse(request, txn_operations_max).review;
}

std::optional<machine::Answer> execute(mvcc::Store& store, const Request& request) {
  return execute(store, request, mvcc::Reading::kUnlimited);
}

std::optional<machine::Answer> execute(mvcc::Store& store, const Request& request,
                                       std::uint64_t bytes_max) {
  if (is_about_leases(request.method)) {
    if (review_lease_request(request).refusal) return std::nullopt;
    return execute_lease_request(store, request);
  }
  const Parsed parsed = parse(request);
  if (parsed.review.refusal) return std::nullopt;
  if (request.method == Method::kRange && is_written_directly(parsed.operation)) {
    return answer_range(store, parsed.operation, parsed.reading);
  }
  if (parsed.review.read_only) return answer(store, store.read(parsed.operation, parsed.reading));
  if (request.method == Method::kCompact) return answer(store, store.compact(parsed.compaction));
  const Revision before = store.revision();
  bool is_whole = true;
  machine::Answer written = answer(store, store.write(parsed.operation, bytes_max, is_whole));
  if (!is_whole) written.value = encode_outline(request, before, *written.value);
  return written;
}

mvcc::Answer<Bytes> outline_read(mvcc::Store& store, const Request& request) {
  bool is_whole = true;
  auto read = store.write(parse(request).operation, /*bytes_max=*/0, is_whole);
  if (const auto* const refusal = std::get_if<mvcc::Refusal>(&read)) return *refusal;
  return encode_outline(request, store.revision(), *answer(store, std::move(read)).value);
}

mvcc::Cost measure(const mvcc::Store& store, const Request& request, std::uint64_t bytes_max) {
  return store.measure(parse(request).operation, bytes_max);
}

std::optional<mvcc::Operation> operation_of(const Request& request) {
  if (request.method > Method::kTxn) return std::nullopt;
  return parse(request).operation;
}

std::optional<Bytes> key_put_by(const Request& request) {
  auto put = request.method == Method::kPut ? message_in<pb::PutRequest>(request) : std::nullopt;
  return put ? std::optional(std::move(*put->mutable_key())) : std::nullopt;
}

std::optional<Bytes> present_key_read_by(BytesView request) {
  const std::optional<Request> read = decode(request);
  if (!read || read->method != Method::kRange) return std::nullopt;
  auto range = message_in<pb::RangeRequest>(*read);
  const bool is_get = range && range->range_end().empty() && range->revision() <= 0;
  return is_get ? std::optional(std::move(*range->mutable_key())) : std::nullopt;
}

machine::Answer refused(const mvcc::Store& store, mvcc::Refusal refusal) {
  return {.outcome = machine::Outcome::kInvalid,
          .revision = store.revision(),
          .value = Bytes(1, static_cast<char>(refusal))};
}

http2::GrpcStatus grpc_status(mvcc::Refusal refusal) {
  const mvcc::RefusalStatus status = mvcc::status_of(refusal);
  return {static_cast<http2::GrpcCode>(status.grpc_code), status.message};
}

http2::GrpcStatus status_of(const machine::Answer& answer) {
  if (answer.outcome == machine::Outcome::kOk) return {};
  if (const access::Denied denial = denial_in(answer)) return grpc_status(*denial);
  if (answer.outcome == machine::Outcome::kSessionUnknown) {
    return {
        http2::GrpcCode::kAborted,
        because(
            why::kByModel,
            "the store no longer knows this client-id, or the answer to this client-sequence; an "
            "earlier attempt may have taken effect")};
  }
  return grpc_status(static_cast<mvcc::Refusal>(answer.value->front()));
}

}  // namespace plumbline::etcd
