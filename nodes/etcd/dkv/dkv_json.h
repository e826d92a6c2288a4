#pragma once

#include <optional>

#include "network/etcd/dkv.pb.h"
#include "network/http2/status.h"
#include "nodes/base/bytes.h"

// The messages of dkv.v0 as JSON, with the names that grpc-gateway gives them. Bytes are Base64.
namespace plumbline::etcd {

// Nothing when the text is no JSON object, or a field is no Base64. Fields that are missing are
// empty, and unknown ones are ignored.
std::optional<dkv::v0::PutRequest> put_from_json(BytesView text);

Bytes to_json(const dkv::v0::PutReply& reply);
Bytes to_json(const dkv::v0::GetReply& reply);
Bytes to_json(const dkv::v0::StatusReply& reply);
Bytes to_json(const http2::GrpcStatus& status);

}  // namespace plumbline::etcd
