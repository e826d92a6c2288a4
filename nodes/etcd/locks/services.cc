#include "nodes/etcd/locks/services.h"

#include <optional>

#include "network/etcd/election.pb.h"
#include "network/etcd/lock.pb.h"
#include "nodes/etcd/locks/caller.h"
#include "nodes/etcd/locks/queue.h"

namespace plumbline::locks {
namespace {

namespace pb = etcdserverpb;
namespace election = v3electionpb;
using http2::GrpcCode;
using http2::GrpcStatus;

GrpcStatus missing_leader() { return {GrpcCode::kUnknown, "\"leader\" field must be provided"}; }

Entry entry_of(const election::LeaderKey& leader) {
  return {.key = leader.key(), .created = leader.rev(), .lease = leader.lease()};
}

GrpcStatus lock(Yield& yield, Caller& caller, const v3lockpb::LockRequest& request,
                v3lockpb::LockResponse& response) {
  Turn turn;
  GrpcStatus status = wait_for_turn(yield, caller, request.name(), request.lease(), nullptr, turn);
  *response.mutable_header() = turn.header;
  response.set_key(turn.entry.key);
  response.set_fencing_token(turn.entry.created);
  return status;
}

GrpcStatus unlock(Yield& yield, Caller& caller, const v3lockpb::UnlockRequest& request,
                  v3lockpb::UnlockResponse& response) {
  pb::DeleteRangeRequest deletion;
  deletion.set_key(request.key());
  pb::DeleteRangeResponse deleted;
  GrpcStatus status = caller.call(yield, "KV/DeleteRange", deletion, deleted);
  *response.mutable_header() = deleted.header();
  return status;
}

GrpcStatus campaign(Yield& yield, Caller& caller, const election::CampaignRequest& request,
                    election::CampaignResponse& response) {
  Turn turn;
  GrpcStatus status =
      wait_for_turn(yield, caller, request.name(), request.lease(), &request.value(), turn);
  *response.mutable_header() = turn.header;
  election::LeaderKey& leader = *response.mutable_leader();
  leader.set_name(request.name());
  leader.set_key(turn.entry.key);
  leader.set_rev(turn.entry.created);
  leader.set_lease(turn.entry.lease);
  return status;
}

GrpcStatus proclaim(Yield& yield, Caller& caller, const election::ProclaimRequest& request,
                    election::ProclaimResponse& response) {
  if (!request.has_leader()) return missing_leader();
  pb::TxnResponse changed;
  GrpcStatus status =
      change_value(yield, caller, entry_of(request.leader()), request.value(), changed);
  if (status.ok() && !changed.succeeded()) return {GrpcCode::kUnknown, "election: not leader"};
  *response.mutable_header() = changed.header();
  return status;
}

GrpcStatus resign(Yield& yield, Caller& caller, const election::ResignRequest& request,
                  election::ResignResponse& response) {
  if (!request.has_leader()) return missing_leader();
  pb::TxnResponse removed;
  GrpcStatus status = remove_entry(yield, caller, entry_of(request.leader()), removed);
  *response.mutable_header() = removed.header();
  return status;
}

election::LeaderResponse describe(const pb::ResponseHeader& header, const pb::KeyValue& leader) {
  election::LeaderResponse response;
  *response.mutable_header() = header;
  *response.mutable_kv() = leader;
  return response;
}

GrpcStatus find_leader(Yield& yield, Caller& caller, const election::LeaderRequest& request,
                       election::LeaderResponse& response) {
  pb::RangeResponse first;
  GrpcStatus status = read_first(yield, caller, request.name(), first);
  if (!status.ok()) return status;
  if (first.kvs().empty()) return {GrpcCode::kUnknown, "election: no leader"};
  response = describe(first.header(), first.kvs(0));
  return {};
}

// etcd passes on the texts of the store's refusals without their codes. The codes stay where a
// client needs them to log in again, to wait, or to try another member.
GrpcStatus as_in_etcd(GrpcStatus status) {
  if (status.code == GrpcCode::kNotFound || status.code == GrpcCode::kInvalidArgument ||
      status.code == GrpcCode::kPermissionDenied) {
    status.code = GrpcCode::kUnknown;
  }
  return status;
}

struct Methods {
  // `run` gets the request, and writes the responses.
  template <class Request, class Run>
  void add_with(const char* name, Run run) const {
    server.add(name, [all = *this, run](Yield& yield, http2::ServerCall call) -> GrpcStatus {
      const std::optional<Bytes> message = call.read(yield);
      Request request;
      if (!message || !request.ParseFromString(*message)) {
        return {GrpcCode::kInternal, "the request is no message of its method"};
      }
      Caller caller(all.world, all.own, call);
      return as_in_etcd(run(yield, caller, request, call));
    });
  }

  template <class Request, class Response>
  void add(const char* name, GrpcStatus (*run)(Yield&, Caller&, const Request&, Response&)) const {
    add_with<Request>(
        name, [run](Yield& yield, Caller& caller, const Request& request, http2::ServerCall& call) {
          Response response;
          GrpcStatus status = run(yield, caller, request, response);
          if (status.ok()) call.write(yield, response.SerializeAsString());
          return status;
        });
  }

  World& world;
  http2::Server& server;
  http2::LocalClient& own;
};

GrpcStatus observe(Yield& yield, Caller& caller, const election::LeaderRequest& request,
                   http2::ServerCall& call) {
  return follow_first(yield, caller, request.name(),
                      [&](const pb::ResponseHeader& header, const pb::KeyValue& leader) {
                        call.write(yield, describe(header, leader).SerializeAsString());
                      });
}

}  // namespace

void add_services(World& world, http2::Server& server, http2::LocalClient& own) {
  const Methods methods{world, server, own};
  methods.add("/v3lockpb.Lock/Lock", lock);
  methods.add("/v3lockpb.Lock/Unlock", unlock);
  methods.add("/v3electionpb.Election/Campaign", campaign);
  methods.add("/v3electionpb.Election/Proclaim", proclaim);
  methods.add("/v3electionpb.Election/Resign", resign);
  methods.add("/v3electionpb.Election/Leader", find_leader);
  methods.add_with<election::LeaderRequest>("/v3electionpb.Election/Observe", observe);
}

}  // namespace plumbline::locks
