#include "nodes/etcd/dkv/dkv.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "nodes/base/base64.h"
#include "nodes/etcd/dkv/dkv_json.h"
#include "nodes/etcd/members/member_list.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

namespace v0 = dkv::v0;
using http2::GrpcCode;
using http2::GrpcStatus;

// Those of grpc-gateway.
int http_status_of(GrpcCode code) {
  switch (code) {
    case GrpcCode::kInvalidArgument:
    case GrpcCode::kFailedPrecondition:
    case GrpcCode::kOutOfRange: return 400;
    case GrpcCode::kUnauthenticated: return 401;
    case GrpcCode::kPermissionDenied: return 403;
    case GrpcCode::kNotFound: return 404;
    case GrpcCode::kResourceExhausted: return 429;
    case GrpcCode::kUnavailable: return 503;
    default: return 500;
  }
}

http1::Response response_to(const GrpcStatus& failure) {
  return {.status = http_status_of(failure.code),
          .content_type = "application/json",
          .body = to_json(failure)};
}

}  // namespace

http1::Limits http_limits_for(const RequestLimits& requests) {
  http1::Limits limits;
  limits.body_bytes = std::max(limits.body_bytes, requests.bytes / 3 * 4);
  return limits;
}

Dkv::Dkv(World& world, replica::Group& group, Executor& executor, http2::Server& grpc,
         http1::Server& http, Guard& guard, access::OriginPolicy policy)
    : world_(world), group_(group), executor_(executor), guard_(guard), policy_(std::move(policy)) {
  add(grpc, "/dkv.v0.KVStore/Put", &Dkv::put);
  add(grpc, "/dkv.v0.KVStore/Get", &Dkv::get);
  add(grpc, "/dkv.v0.ClusterService/Status", &Dkv::describe);
  http.add("POST", "/v0/kv", [this](Yield& yield, const http1::Request& request) {
    return answer(yield, request, put_from_json(request.body), &Dkv::put);
  });
  http.add("GET", "/v0/kv/key/**", [this](Yield& yield, const http1::Request& request) {
    std::optional<v0::GetRequest> message;
    if (std::optional<Bytes> key = decode_base64(request.arguments[0])) {
      message.emplace().set_key(std::move(*key));
    }
    return answer(yield, request, message, &Dkv::get);
  });
  http.add("GET", "/v0/cluster/status", [this](Yield& yield, const http1::Request& request) {
    return answer(yield, request, std::optional(v0::StatusRequest()), &Dkv::describe);
  });
}

template <class Request, class Reply>
void Dkv::add(http2::Server& grpc, const char* name, Run<Request, Reply> run) {
  grpc.add(name, [this, run](Yield& yield, http2::ServerCall call) -> GrpcStatus {
    const std::optional<Bytes> message = call.read(yield);
    Request request;
    if (!message || !request.ParseFromString(*message)) {
      return http2::malformed_request();
    }
    const Caller caller{Bytes(origin_in(call.metadata())), call.deadline()};
    GrpcStatus status;
    const auto ask = [&] {
      Reply reply;
      status = (this->*run)(yield, request, caller, reply);
      return reply.SerializeAsString();
    };
    Room room;
    Bytes reply = std::is_same_v<Request, v0::GetRequest>
                      ? read_in_room(yield, world_, room, ask, std::ranges::size)
                      : ask();
    if (status.ok()) call.write(yield, std::move(reply), std::move(room));
    return status;
  });
}

template <class Request, class Reply>
http1::Response Dkv::answer(Yield& yield, const http1::Request& sent,
                            const std::optional<Request>& request, Run<Request, Reply> run) {
  if (const auto why = access::check_origin(policy_, sent.headers))
    return response_to({GrpcCode::kPermissionDenied, *why});
  Caller caller;
  if (request && sent.path.starts_with("/v0/kv")) {
    const GrpcStatus known = guard_.find_origin(yield, sent, caller.origin);
    if (!known.ok()) return response_to(known);
  }
  Reply reply;
  const GrpcStatus status =
      request ? (this->*run)(yield, *request, caller, reply)
              : GrpcStatus{GrpcCode::kInvalidArgument,
                           "send a JSON object; keys and values are Base64, as aGVsbG8= for hello"};
  if (!status.ok()) return response_to(status);
  return {.content_type = "application/json", .body = to_json(reply)};
}

GrpcStatus Dkv::put(Yield& yield, const v0::PutRequest& request, const Caller& caller,
                    v0::PutReply& reply) {
  etcdserverpb::PutRequest put;
  put.set_key(request.key());
  put.set_value(request.value());
  reply.set_message("success");
  return executor_
      .answer(yield, {Method::kPut, put.SerializeAsString(), caller.origin}, caller.deadline)
      .status;
}

GrpcStatus Dkv::get(Yield& yield, const v0::GetRequest& request, const Caller& caller,
                    v0::GetReply& reply) {
  etcdserverpb::RangeRequest range;
  range.set_key(request.key());
  const Executor::Answer answer = executor_.answer(
      yield, {Method::kRange, range.SerializeAsString(), caller.origin}, caller.deadline);
  if (!answer.status.ok()) return answer.status;
  etcdserverpb::RangeResponse found;
  if (!found.ParseFromString(answer.response) || found.kvs().empty()) {
    return {GrpcCode::kNotFound, "key not found"};
  }
  reply.set_key(request.key());
  reply.set_value(std::move(*found.mutable_kvs(0)->mutable_value()));
  return {};
}

GrpcStatus Dkv::describe(Yield& /*yield*/, const v0::StatusRequest& /*request*/,
                         const Caller& /*caller*/, v0::StatusReply& reply) {
  const raft::Raft& core = *group_.core();
  const Members& members = machine_of(group_).members();
  for (const etcdserverpb::Member& member : list_members(group_, core.configuration())) {
    const ReplicaId id(static_cast<std::uint32_t>(member.id()));
    v0::Node node;
    node.set_id(member.name().empty() ? std::to_string(id.value) : member.name());
    if (const auto address = members.client_address_of(id)) node.set_addr(text_of(*address));
    if (id == group_.options().self) reply.set_node_id(node.id());
    // A node that heals has two numbers for a time. As in MemberList, only the first is shown.
    const auto& seats = core.configuration().seats;
    const NodeId host = raft::node_of(core.configuration(), id);
    if (std::ranges::find(seats, host, &raft::Seat::node)->id != id) continue;
    if (host == raft::node_of(core.configuration(), core.leader())) {
      *reply.mutable_cluster()->mutable_leader() = std::move(node);
    } else {
      v0::Follower& follower = *reply.mutable_cluster()->add_followers();
      follower.set_key(node.id());
      *follower.mutable_value() = std::move(node);
    }
  }
  return {};
}

}  // namespace plumbline::etcd
