#pragma once

#include <cstddef>
#include <optional>

#include "network/http2/status.h"
#include "nodes/machine/answer.h"
#include "nodes/machine/sessions.h"
#include "nodes/service/access/accounts.h"

namespace plumbline::etcd {

// Where a request comes from. It precedes the request in the log, so every member decides alike
// whether the request is permitted, and whether it was executed before.
struct Origin {
  access::Caller caller;
  machine::Attempt attempt;  // without a session: the client does not repeat the request
  // From protocol 2 on: the machine checks the caller also of a request that names no keys, and a
  // session that the request opens belongs to the caller. A session may keep an outline.
  bool is_binding = false;
};

// Empty for an origin without user and session that is not binding.
Bytes encode(const Origin& origin);
// REQUIRES: encode() has made the bytes.
Origin decode_origin(BytesView bytes);
// The length of the origin at the beginning of a command; 0 when there is none.
std::size_t origin_bytes(BytesView command);

// The guard leaves the encoded origin of a call in its metadata, under this name.
inline constexpr char kOriginName[] = "plumbline-origin";
BytesView origin_in(const http2::Metadata& metadata);

// etcd's code and text.
http2::GrpcStatus grpc_status(access::Denial denial);
machine::Answer denied(Revision revision, access::Denial denial);
// Nothing unless denied() has made the answer.
access::Denied denial_in(const machine::Answer& answer);

}  // namespace plumbline::etcd
