#include "nodes/etcd/service.h"

#include <optional>
#include <string>
#include <utility>

#include "network/etcd/auth.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/etcd/response.h"
#include "nodes/etcd/version.h"
#include "nodes/gateway/gateway.h"
#include "nodes/locks/services.h"
#include "nodes/mvcc/history_hash.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using http2::GrpcCode;
using http2::GrpcStatus;
using mvcc::Refusal;

}  // namespace

Service::Service(World& world, replica::Group& group, const std::shared_ptr<LiveState>& live,
                 Options options)
    : options_(std::move(options)),
      group_(group),
      server_(world, {.limits = options_.connections}),
      live_(live),
      executor_(world, group, server_, options_.requests),
      guard_(world, group, executor_, server_, options_.accounts),
      auth_(world, group, executor_, guard_, server_, options_.accounts),
      cluster_(world, group, executor_, server_, options_.members),
      watches_(world, group, *live, executor_, server_, options_.progress_interval),
      leases_(world, group, *live, executor_, server_),
      dkv_(world, group, executor_, server_, options_.requests),
      own_client_(world, server_),
      monitor_(world, group, executor_, watches_, server_, options_) {
  locks::add_services(world, server_, own_client_);
  gateway::add_routes(world, http(), own_client_);
  monitor_.add_routes(http());
  const auto add = [&](const char* name, Method method) {
    server_.add(name, [this, method](Yield& yield, http2::ServerCall call) {
      return answer(yield, call, method);
    });
  };
  server_.add("/plumbline.Retries/OpenClient",
              [this](Yield& yield, http2::ServerCall call) { return open_client(yield, call); });
  add("/etcdserverpb.KV/Range", Method::kRange);
  add("/etcdserverpb.KV/Put", Method::kPut);
  add("/etcdserverpb.KV/DeleteRange", Method::kDeleteRange);
  add("/etcdserverpb.KV/Txn", Method::kTxn);
  add("/etcdserverpb.KV/Compact", Method::kCompact);
  add("/etcdserverpb.Lease/LeaseGrant", Method::kLeaseGrant);
  add("/etcdserverpb.Lease/LeaseRevoke", Method::kLeaseRevoke);
  add("/etcdserverpb.Lease/LeaseLeases", Method::kLeaseLeases);
  server_.add("/etcdserverpb.Maintenance/Status",
              [this](Yield& yield, http2::ServerCall call) { return answer_status(yield, call); });
  server_.add("/etcdserverpb.Maintenance/HashKV",
              [this](Yield& yield, http2::ServerCall call) { return answer_hash(yield, call); });
}

void Service::serve(std::unique_ptr<Stream> stream, Bytes received, Place place) {
  stream = monitor_.traffic().count(std::move(stream), received.size());
  if (received == "PRI ") {
    server_.serve(std::move(stream), std::move(received), std::move(place));
  } else {
    dkv_.serve(std::move(stream), std::move(received), std::move(place));
  }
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
  pb::OpenClientResponse response;
  response.set_client_id(reply.index.value);
  if (status.ok())
    call.write(yield, header_at(group_, reply.answer.revision) + response.SerializeAsString());
  return status;
}

GrpcStatus Service::answer(Yield& yield, http2::ServerCall& call, Method method) {
  if (lacks_leader(group_, call.metadata())) return failure_of({.how = replica::Ended::kNotLeader});
  const std::optional<Bytes> message = call.read(yield);
  if (!message) return {GrpcCode::kInternal, "the call has no request"};
  const Executor::Answer answer =
      executor_.answer(yield, {method, *message, origin_in(call.metadata())}, call.deadline());
  if (answer.status.ok()) call.write(yield, header_at(group_, answer.revision) + answer.response);
  return answer.status;
}

GrpcStatus Service::answer_status(Yield& yield, http2::ServerCall& call) {
  const raft::Raft& core = *group_.core();
  pb::StatusResponse status;
  status.set_version(kEtcdVersion);
  const auto bytes = static_cast<std::int64_t>(group_.state().bytes());
  status.set_dbsize(bytes);
  status.set_dbsizeinuse(bytes);
  status.set_leader(core.leader().value);
  status.set_raftindex(core.commit().value);
  status.set_raftterm(core.term().value);
  status.set_raftappliedindex(group_.applied().value);
  status.set_islearner(raft::find_learner(core.configuration(), group_.options().self) != nullptr);
  call.write(yield, header_at(group_, group_.state().revision()) + status.SerializeAsString());
  return {};
}

// Of what this member has.
GrpcStatus Service::answer_hash(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::HashKVRequest request;
  if (!message || !request.ParseFromString(*message)) {
    return {GrpcCode::kInternal, "the request is no message of its method"};
  }
  const auto& machine = static_cast<const Machine&>(group_.state());
  std::optional<Refusal> refusal;
  Revision last;
  pb::HashKVResponse response;
  const auto hash = [&](const mvcc::Store& store, const mvcc::Backend& backend) {
    last = store.revision();
    const std::int64_t wanted = request.revision() > 0 ? request.revision() : mvcc::number_of(last);
    refusal.reset();
    if (request.revision() > 0 && wanted <= store.compacted()) refusal = Refusal::kCompacted;
    if (wanted > mvcc::number_of(last)) refusal = Refusal::kFutureRevision;
    if (refusal) return;
    response.set_hash(mvcc::hash_of_history(backend, store.compacted(),
                                            Revision(static_cast<std::uint64_t>(wanted))));
    response.set_compact_revision(store.compacted());
  };
  if (const Status read = machine.show(yield, hash); !read) {
    group_.report_damage(read.error());
    return {GrpcCode::kUnavailable, "the history cannot be read"};
  }
  if (refusal) return grpc_status(*refusal);
  call.write(yield, header_at(group_, last) + response.SerializeAsString());
  return {};
}

}  // namespace plumbline::etcd
