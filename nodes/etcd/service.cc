// The gRPC services of etcd's v3 API (rpc.proto of etcd); docs/stores/etcd.md lists the
// differences. A request about keys takes these steps, on any member.
//
// 1. The guard finds the caller (auth/guard.cc).
// 2. The executor refuses a request that no state could execute.
// 3. A write goes to the leader's log, and is answered when this member has applied it. A read is
//    answered here: unless it is serializable, after this member has caught up with the leader.

#include "nodes/etcd/service.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "network/etcd/auth.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/gateway/gateway.h"
#include "nodes/etcd/locks/services.h"
#include "nodes/etcd/response.h"
#include "nodes/service/raft_front/origin_policy.h"

namespace plumbline::etcd {
namespace {

using http2::GrpcCode;
using http2::GrpcStatus;

constexpr char kRangeStream[] = "/etcdserverpb.KV/RangeStream";

access::OriginPolicy policy_of_dkv(const replica::ReplicaOptions& replica, const Options& options) {
  access::OriginPolicy policy = service::policy_without_pages(replica, options.origins);
  for (const std::string& url : options.members.client_urls) policy.origins.push_back(url);
  return policy;
}

bool is_physical(BytesView compaction) {
  etcdserverpb::CompactionRequest request;
  return request.ParseFromString(Bytes(compaction)) && request.physical();
}

}  // namespace

Service::Service(World& world, replica::Group& group, const std::shared_ptr<LiveState>& live,
                 Options options)
    : options_(std::move(options)),
      group_(group),
      front_(make_front(world, group, options_)),
      server_(front_->grpc()),
      shut_out_(world),
      live_(live),
      executor_(world, group, server_, options_.requests),
      guard_(world, group, executor_, server_, options_.accounts),
      leader_check_(world, group, server_),
      auth_(world, group, executor_, guard_, server_, options_.accounts),
      cluster_(world, group, executor_, server_, options_.members),
      watches_(world, group, *live, executor_, server_, options_.progress_interval),
      leases_(world, group, *live, executor_, server_, options_.lease_checkpoint_interval),
      maintenance_(world, group, *live, executor_, server_, options_.maintenance),
      responder_(world, group, options_.maintenance.response_bytes),
      dkv_(world, group, executor_, server_, http(), guard_,
           policy_of_dkv(group.options(), options_)),
      own_client_(world, server_),
      monitor_(front_, group, executor_, watches_, maintenance_.space(), options_) {
  for (const char* const method : {"GET", "POST"}) {
    shut_out_.add(method, "/**", [](Yield&, const http1::Request&) {
      return http1::Response{.status = 403, .body = Bytes(Guard::kShutOut) + "\n"};
    });
  }
  locks::add_services(world, server_, own_client_);
  if (options_.has_gateway) gateway::add_routes(world, http(), own_client_);
  const auto add = [&](const char* name, Method method) {
    server_.add(name, [this, method](Yield& yield, http2::ServerCall call) {
      return answer(yield, call, method);
    });
  };
  server_.add("/plumbline.Retries/OpenClient",
              [this](Yield& yield, http2::ServerCall call) { return open_client(yield, call); });
  add("/etcdserverpb.KV/Range", Method::kRange);
  add(kRangeStream, Method::kRange);
  add("/etcdserverpb.KV/Put", Method::kPut);
  add("/etcdserverpb.KV/DeleteRange", Method::kDeleteRange);
  add("/etcdserverpb.KV/Txn", Method::kTxn);
  add("/etcdserverpb.KV/Compact", Method::kCompact);
  add("/etcdserverpb.Lease/LeaseGrant", Method::kLeaseGrant);
  add("/etcdserverpb.Lease/LeaseRevoke", Method::kLeaseRevoke);
  add("/etcdserverpb.Lease/LeaseLeases", Method::kLeaseLeases);
}

void Service::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  // The guard itself refuses the calls of gRPC.
  if (received != "PRI " && guard_.shuts_out(*stream))
    return shut_out_.serve(std::move(stream), std::move(received), std::move(place));
  front_->serve(std::move(stream), std::move(received), std::move(place));
}

// R-etcd-23. A client is a session, whose number is the index of the entry that opens it.
GrpcStatus Service::open_client(Yield& yield, http2::ServerCall& call) {
  const Blob open =
      replica::encode(replica::Command{.kind = replica::CommandKind::kOpenSession,
                                       .idle_entries = group_.options().session_idle_entries});
  const Blob command(encode({Method::kMapCommand, open.view(), origin_in(call.metadata())}));
  const replica::Reply reply = executor_.execute(yield, command, call.deadline());
  if (reply.how != replica::Ended::kDone) return failure_of(reply);
  GrpcStatus status = status_of(reply.answer);
  etcdserverpb::OpenClientResponse response;
  response.set_client_id(reply.index.value);
  if (status.ok())
    call.write(yield, header_at(group_, reply.answer.revision) + response.SerializeAsString());
  return status;
}

GrpcStatus Service::answer(Yield& yield, http2::ServerCall& call, Method method) {
  std::optional<Bytes> message = call.read(yield);
  if (!message) return {GrpcCode::kInternal, "the call has no request"};
  if (call.method() == kRangeStream) return respond(yield, call, {method, *message}, std::nullopt);
  maintenance_.quota().check(yield, {method, *message}, call.deadline());
  Executor::Pending pending =
      executor_.begin(yield, call, {method, *message, origin_in(call.metadata())});
  if (!pending.begun) return respond(yield, call, {method, *message}, std::move(pending));
  return call.pause_before(
      [this, method, message = std::move(*message), pending = std::move(pending)](
          Yield& later, http2::ServerCall& resumed) mutable {
        return respond(later, resumed, {method, message}, std::move(pending));
      });
}

// The responder may ask several times, with other limits. `pending` serves the first time.
GrpcStatus Service::respond(Yield& yield, http2::ServerCall& call, const Request& request,
                            std::optional<Executor::Pending> pending) {
  const Method method = request.method;
  const Request sent{method, request.message, origin_in(call.metadata())};
  const auto ask = [&](BytesView message) {
    const Request asked{method, message, sent.origin};
    Executor::Answer answer =
        pending ? executor_.finish(yield, asked, call.deadline(), *std::exchange(pending, {}))
                : executor_.answer(yield, asked, call.deadline());
    if (method == Method::kCompact && answer.status.ok() && is_physical(request.message))
      maintenance_.sweeper().finish(yield, call.deadline());
    if (method == Method::kLeaseLeases && answer.status.ok()) leases_.sort_by_end(answer.response);
    return answer;
  };
  return call.method() == kRangeStream ? responder_.stream(yield, call, sent, std::cref(ask))
                                       : responder_.respond(yield, call, sent, std::cref(ask));
}

}  // namespace plumbline::etcd
