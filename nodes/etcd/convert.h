#pragma once

#include "network/etcd/messages.pb.h"
#include "nodes/etcd/mvcc/request.h"
#include "nodes/etcd/mvcc/response.h"

// Between the messages of etcd and the values of nodes/etcd/mvcc. Messages give their bytes away.
namespace plumbline::etcd {

mvcc::RangeRequest from_wire(etcdserverpb::RangeRequest&& message);
mvcc::PutRequest from_wire(etcdserverpb::PutRequest&& message);
mvcc::DeleteRequest from_wire(etcdserverpb::DeleteRangeRequest&& message);
mvcc::TxnRequest from_wire(etcdserverpb::TxnRequest&& message);

void to_wire(mvcc::KeyValue&& kv, etcdserverpb::KeyValue& message);
// All but the header.
void to_wire(mvcc::RangeResponse&& response, etcdserverpb::RangeResponse& message);
void to_wire(mvcc::PutResponse&& response, etcdserverpb::PutResponse& message);
void to_wire(mvcc::DeleteResponse&& response, etcdserverpb::DeleteRangeResponse& message);
void to_wire(mvcc::TxnResponse&& response, etcdserverpb::TxnResponse& message);

}  // namespace plumbline::etcd
