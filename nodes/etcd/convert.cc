#include "nodes/etcd/convert.h"

#include <utility>

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

template <class Message>
KeyRange range_of(Message& message) {
  return {std::move(*message.mutable_key()), std::move(*message.mutable_range_end())};
}

// A compare without an operand, or with that of another target, has 0 or an empty value.
mvcc::Compare from_wire(pb::Compare&& message) {
  mvcc::Compare compare{.keys = range_of(message),
                        .relation = static_cast<mvcc::Relation>(message.result()),
                        .target = static_cast<mvcc::CompareTarget>(message.target())};
  switch (message.target()) {
    case pb::Compare::VERSION: compare.number = message.version(); break;
    case pb::Compare::CREATE: compare.number = message.create_revision(); break;
    case pb::Compare::MOD: compare.number = message.mod_revision(); break;
    case pb::Compare::LEASE: compare.number = message.lease(); break;
    case pb::Compare::VALUE:
      if (message.has_value()) compare.value = std::move(*message.mutable_value());
      break;
    default: break;
  }
  return compare;
}

mvcc::Operation from_wire(pb::RequestOp&& message) {
  switch (message.request_case()) {
    case pb::RequestOp::kRequestRange:
      return {etcd::from_wire(std::move(*message.mutable_request_range()))};
    case pb::RequestOp::kRequestPut:
      return {etcd::from_wire(std::move(*message.mutable_request_put()))};
    case pb::RequestOp::kRequestDeleteRange:
      return {etcd::from_wire(std::move(*message.mutable_request_delete_range()))};
    case pb::RequestOp::kRequestTxn:
      return {etcd::from_wire(std::move(*message.mutable_request_txn()))};
    case pb::RequestOp::REQUEST_NOT_SET: break;
  }
  return {};
}

// Responses within a transaction have a header with a revision only; that of a nested transaction
// is empty.
template <class Response, class Message>
void to_wire_with_header(Response response, Message& message) {
  message.mutable_header()->set_revision(mvcc::number_of(response.revision));
  etcd::to_wire(std::move(response), message);
}

void to_wire(mvcc::OperationResponse&& response, pb::ResponseOp& message) {
  if (auto* range = std::get_if<mvcc::RangeResponse>(&response.response)) {
    to_wire_with_header(std::move(*range), *message.mutable_response_range());
  } else if (auto* put = std::get_if<mvcc::PutResponse>(&response.response)) {
    to_wire_with_header(std::move(*put), *message.mutable_response_put());
  } else if (auto* erase = std::get_if<mvcc::DeleteResponse>(&response.response)) {
    to_wire_with_header(std::move(*erase), *message.mutable_response_delete_range());
  } else if (auto* txn = std::get_if<mvcc::TxnResponse>(&response.response)) {
    to_wire_with_header(std::move(*txn), *message.mutable_response_txn());
  }
}

}  // namespace

mvcc::RangeRequest from_wire(pb::RangeRequest&& message) {
  return {.keys = range_of(message),
          .limit = message.limit(),
          .revision = message.revision(),
          .order = static_cast<mvcc::SortOrder>(message.sort_order()),
          .target = static_cast<mvcc::SortTarget>(message.sort_target()),
          .keys_only = message.keys_only(),
          .count_only = message.count_only(),
          .min_mod_revision = message.min_mod_revision(),
          .max_mod_revision = message.max_mod_revision(),
          .min_create_revision = message.min_create_revision(),
          .max_create_revision = message.max_create_revision()};
}

mvcc::PutRequest from_wire(pb::PutRequest&& message) {
  return {.key = std::move(*message.mutable_key()),
          .value = std::move(*message.mutable_value()),
          .lease = LeaseId(message.lease()),
          .prev_kv = message.prev_kv(),
          .ignore_value = message.ignore_value(),
          .ignore_lease = message.ignore_lease()};
}

mvcc::DeleteRequest from_wire(pb::DeleteRangeRequest&& message) {
  return {.keys = range_of(message), .prev_kv = message.prev_kv()};
}

mvcc::TxnRequest from_wire(pb::TxnRequest&& message) {
  mvcc::TxnRequest txn;
  for (auto& compare : *message.mutable_compare()) {
    txn.compares.push_back(from_wire(std::move(compare)));
  }
  for (auto& operation : *message.mutable_success()) {
    txn.success.push_back(from_wire(std::move(operation)));
  }
  for (auto& operation : *message.mutable_failure()) {
    txn.failure.push_back(from_wire(std::move(operation)));
  }
  return txn;
}

void to_wire(mvcc::KeyValue&& kv, pb::KeyValue& message) {
  message.set_key(std::move(kv.key));
  message.set_value(std::move(kv.value));
  message.set_create_revision(mvcc::number_of(kv.create_revision));
  message.set_mod_revision(mvcc::number_of(kv.mod_revision));
  message.set_version(kv.version);
  message.set_lease(kv.lease.value);
}

void to_wire(mvcc::RangeResponse&& response, pb::RangeResponse& message) {
  for (mvcc::KeyValue& kv : response.kvs) etcd::to_wire(std::move(kv), *message.add_kvs());
  message.set_more(response.more);
  message.set_count(static_cast<std::int64_t>(response.count));
}

void to_wire(mvcc::PutResponse&& response, pb::PutResponse& message) {
  if (response.prev_kv) to_wire(std::move(*response.prev_kv), *message.mutable_prev_kv());
}

void to_wire(mvcc::DeleteResponse&& response, pb::DeleteRangeResponse& message) {
  message.set_deleted(static_cast<std::int64_t>(response.deleted));
  for (mvcc::KeyValue& kv : response.prev_kvs)
    etcd::to_wire(std::move(kv), *message.add_prev_kvs());
}

void to_wire(mvcc::TxnResponse&& response, pb::TxnResponse& message) {
  message.set_succeeded(response.succeeded);
  for (mvcc::OperationResponse& one : response.responses) {
    to_wire(std::move(one), *message.add_responses());
  }
}

}  // namespace plumbline::etcd
