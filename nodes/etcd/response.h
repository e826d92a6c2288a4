#pragma once

#include "network/http2/status.h"
#include "nodes/base/bytes.h"
#include "nodes/replica/group.h"
#include "nodes/replica/reply.h"

// What the responses of all services have in common.
namespace plumbline::etcd {

// As clients see it.
std::uint64_t cluster_id_of(const replica::Group& group);

// The beginning of each response: its header, field 1. `revision` is that of the store when the
// request was executed.
Bytes header_at(const replica::Group& group, Revision revision);

// etcd's code and text for a request that was not executed, or perhaps not. If it may have
// taken effect, the text names a time-out. REQUIRES: it is not done.
http2::GrpcStatus failure_of(const replica::Reply& reply);
// The same for a request that has not begun, because the read before it has failed with `reply`.
http2::GrpcStatus failure_to_begin(const replica::Reply& reply);
bool is_timeout(const http2::GrpcStatus& status);
// Also with advice after etcd's text.
bool is_lack_of_room(const http2::GrpcStatus& status);

// The client wants no answer from a member without a leader, and this one knows none.
bool lacks_leader(const replica::Group& group, const http2::Metadata& request);

}  // namespace plumbline::etcd
