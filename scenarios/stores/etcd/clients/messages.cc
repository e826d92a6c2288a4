#include "scenarios/stores/etcd/clients/messages.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;
using namespace checker::mvcc;

std::string bytes_of(std::string_view text) { return std::string(text); }

pb::Compare::CompareResult relation_of(Relation relation) {
  switch (relation) {
    case Relation::kEqual: return pb::Compare::EQUAL;
    case Relation::kNotEqual: return pb::Compare::NOT_EQUAL;
    case Relation::kLess: return pb::Compare::LESS;
    case Relation::kGreater: return pb::Compare::GREATER;
  }
  return pb::Compare::EQUAL;
}

void fill(pb::Compare& message, const Compare& compare) {
  message.set_result(relation_of(compare.relation));
  message.set_key(bytes_of(compare.keys.key));
  message.set_range_end(bytes_of(compare.keys.end));
  switch (compare.target) {
    case Target::kVersion:
      message.set_target(pb::Compare::VERSION);
      return message.set_version(compare.operand.number());
    case Target::kCreate:
      message.set_target(pb::Compare::CREATE);
      return message.set_create_revision(compare.operand.number());
    case Target::kMod:
      message.set_target(pb::Compare::MOD);
      return message.set_mod_revision(compare.operand.number());
    case Target::kValue:
      message.set_target(pb::Compare::VALUE);
      return message.set_value(bytes_of(compare.operand.text()));
    case Target::kLease:
      message.set_target(pb::Compare::LEASE);
      return message.set_lease(compare.operand.number());
  }
}

pb::RangeRequest::SortTarget sort_target_of(SortBy sort) {
  switch (sort) {
    case SortBy::kKey: return pb::RangeRequest::KEY;
    case SortBy::kVersion: return pb::RangeRequest::VERSION;
    case SortBy::kCreate: return pb::RangeRequest::CREATE;
    case SortBy::kMod: return pb::RangeRequest::MOD;
    case SortBy::kValue: return pb::RangeRequest::VALUE;
  }
  return pb::RangeRequest::KEY;
}

void fill(pb::RangeRequest& message, const KvRequest& request) {
  message.set_key(bytes_of(request.keys.key));
  message.set_range_end(bytes_of(request.keys.end));
  message.set_limit(request.limit);
  message.set_revision(request.revision);
  message.set_sort_target(sort_target_of(request.sort));
  // Without an order, etcd sorts only the first keys up to the limit. A negative limit is none.
  if (request.sort != SortBy::kKey && request.limit >= 0)
    message.set_sort_order(pb::RangeRequest::ASCEND);
  if (request.descend) message.set_sort_order(pb::RangeRequest::DESCEND);
  message.set_serializable(request.serializable);
  message.set_keys_only(request.keys_only);
  message.set_count_only(request.count_only);
  message.set_min_mod_revision(request.min_mod);
  message.set_max_mod_revision(request.max_mod);
  message.set_min_create_revision(request.min_create);
  message.set_max_create_revision(request.max_create);
}

void fill(pb::PutRequest& message, const KvRequest& request) {
  message.set_key(bytes_of(request.keys.key));
  message.set_value(bytes_of(request.value.text()));
  message.set_lease(request.lease);
  message.set_ignore_value(request.ignore_value);
  message.set_ignore_lease(request.ignore_lease);
  message.set_prev_kv(request.prev_kv);
}

void fill(pb::DeleteRangeRequest& message, const KvRequest& request) {
  message.set_key(bytes_of(request.keys.key));
  message.set_range_end(bytes_of(request.keys.end));
  message.set_prev_kv(request.prev_kv);
}

void fill(pb::TxnRequest& message, const KvRequest& request);

void fill(pb::RequestOp& message, const KvRequest& request) {
  switch (request.kind) {
    case RequestKind::kPut: return fill(*message.mutable_request_put(), request);
    case RequestKind::kRange: return fill(*message.mutable_request_range(), request);
    case RequestKind::kDelete: return fill(*message.mutable_request_delete_range(), request);
    case RequestKind::kTxn: return fill(*message.mutable_request_txn(), request);
  }
}

void fill(pb::TxnRequest& message, const KvRequest& request) {
  for (const Compare& compare : request.compares) fill(*message.add_compare(), compare);
  for (const KvRequest& inner : request.then) fill(*message.add_success(), inner);
  for (const KvRequest& inner : request.otherwise) fill(*message.add_failure(), inner);
}

KeyValue key_value(const pb::KeyValue& message) {
  return {.key = message.key(),
          .value = message.value().empty() ? checker::Value() : checker::Value(message.value()),
          .create_revision = message.create_revision(),
          .mod_revision = message.mod_revision(),
          .version = message.version(),
          .lease = message.lease()};
}

KvResponse read(const pb::RangeResponse& message) {
  KvResponse response{.kind = RequestKind::kRange, .more = message.more()};
  for (const pb::KeyValue& kv : message.kvs()) response.kvs.push_back(key_value(kv));
  response.count = message.count();
  return response;
}

KvResponse read(const pb::PutResponse& message) {
  KvResponse response{.kind = RequestKind::kPut};
  if (message.has_prev_kv()) response.prev_kv = key_value(message.prev_kv());
  return response;
}

KvResponse read(const pb::DeleteRangeResponse& message) {
  KvResponse response{.kind = RequestKind::kDelete};
  for (const pb::KeyValue& kv : message.prev_kvs()) response.kvs.push_back(key_value(kv));
  response.count = message.deleted();
  return response;
}

KvResponse read(const pb::TxnResponse& message);

KvResponse read(const pb::ResponseOp& message) {
  switch (message.response_case()) {
    case pb::ResponseOp::kResponsePut: return read(message.response_put());
    case pb::ResponseOp::kResponseRange: return read(message.response_range());
    case pb::ResponseOp::kResponseDeleteRange: return read(message.response_delete_range());
    case pb::ResponseOp::kResponseTxn: return read(message.response_txn());
    case pb::ResponseOp::RESPONSE_NOT_SET: break;
  }
  return {.error = "no response"};
}

KvResponse read(const pb::TxnResponse& message) {
  KvResponse response{.kind = RequestKind::kTxn, .succeeded = message.succeeded()};
  for (const pb::ResponseOp& inner : message.responses()) {
    response.responses.push_back(read(inner));
  }
  return response;
}

template <class Message>
std::string encoded(const KvRequest& request) {
  Message message;
  fill(message, request);
  return message.SerializeAsString();
}

template <class Message>
std::optional<KvAnswer> decoded(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return std::nullopt;
  return KvAnswer{message.header().revision(), to_value(read(message))};
}

}  // namespace

checker::Value to_value(const pb::KeyValue& message) { return to_value(key_value(message)); }

std::string method_of(const KvRequest& request) {
  switch (request.kind) {
    case RequestKind::kPut: return "/etcdserverpb.KV/Put";
    case RequestKind::kRange: return "/etcdserverpb.KV/Range";
    case RequestKind::kDelete: return "/etcdserverpb.KV/DeleteRange";
    case RequestKind::kTxn: break;
  }
  return "/etcdserverpb.KV/Txn";
}

std::string to_wire(const KvRequest& request) {
  switch (request.kind) {
    case RequestKind::kPut: return encoded<pb::PutRequest>(request);
    case RequestKind::kRange: return encoded<pb::RangeRequest>(request);
    case RequestKind::kDelete: return encoded<pb::DeleteRangeRequest>(request);
    case RequestKind::kTxn: break;
  }
  return encoded<pb::TxnRequest>(request);
}

std::optional<KvAnswer> from_wire(RequestKind kind, const std::string& response) {
  switch (kind) {
    case RequestKind::kPut: return decoded<pb::PutResponse>(response);
    case RequestKind::kRange: return decoded<pb::RangeResponse>(response);
    case RequestKind::kDelete: return decoded<pb::DeleteRangeResponse>(response);
    case RequestKind::kTxn: break;
  }
  return decoded<pb::TxnResponse>(response);
}

}  // namespace plumbline::scenarios
