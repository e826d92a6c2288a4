#include "nodes/etcd/locks/services.h"

#include <memory>
#include <optional>
#include <utility>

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

// What a call keeps between its steps.
template <class Request>
struct OpenCall {
  // Sends the result of `describe` when the caller is the first in the queue.
  template <class Describe>
  Steps answer_in_turn(const Bytes* value, Describe describe) {
    return [this, describe,
            wait = wait_in_steps(caller, request.name(), request.lease(), value, turn)](
               Yield& yield) mutable {
      GrpcStatus status = wait(yield);
      if (status.ok() && !yield.rests()) call.write(yield, describe().SerializeAsString());
      return status;
    };
  }

  http2::ServerCall call;
  Caller caller;
  Request request = {};
  Turn turn = {};
};

Steps lock(OpenCall<v3lockpb::LockRequest>& open) {
  return open.answer_in_turn(nullptr, [&turn = open.turn] {
    v3lockpb::LockResponse response;
    *response.mutable_header() = turn.header;
    response.set_key(turn.entry.key);
    response.set_fencing_token(turn.entry.created);
    return response;
  });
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

Steps campaign(OpenCall<election::CampaignRequest>& open) {
  return open.answer_in_turn(&open.request.value(), [&open] {
    election::CampaignResponse response;
    *response.mutable_header() = open.turn.header;
    election::LeaderKey& leader = *response.mutable_leader();
    leader.set_name(open.request.name());
    leader.set_key(open.turn.entry.key);
    leader.set_rev(open.turn.entry.created);
    leader.set_lease(open.turn.entry.lease);
    return response;
  });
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
  // `begin` gets the call with its request, and returns the steps that write the responses.
  template <class Request, class Begin>
  void add_with(const char* name, Begin begin) const {
    server.add(name, [all = *this, begin](Yield& yield, http2::ServerCall call) -> GrpcStatus {
      const std::optional<Bytes> message = call.read(yield);
      const auto open = std::make_shared<OpenCall<Request>>(
          OpenCall<Request>{call, Caller(all.world, all.own, call)});
      if (!message || !open->request.ParseFromString(*message)) {
        return http2::malformed_request();
      }
      return call.continue_with(
          [open, steps = begin(*open)](Yield& its, http2::ServerCall&) mutable {
            return as_in_etcd(steps(its));
          });
    });
  }

  template <class Request, class Response>
  void add(const char* name, GrpcStatus (*run)(Yield&, Caller&, const Request&, Response&)) const {
    add_with<Request>(name, [run](OpenCall<Request>& open) -> Steps {
      return [run, &open](Yield& yield) {
        Response response;
        GrpcStatus status = run(yield, open.caller, open.request, response);
        if (status.ok()) open.call.write(yield, response.SerializeAsString());
        return status;
      };
    });
  }

  World& world;
  http2::Server& server;
  http2::LocalClient& own;
};

Steps observe(OpenCall<election::LeaderRequest>& open) {
  return follow_in_steps(
      open.caller, open.request.name(),
      [&open](Yield& yield, const pb::ResponseHeader& header, const pb::KeyValue& leader) {
        open.call.write(yield, describe(header, leader).SerializeAsString());
      });
}

}  // namespace

void add_services(World& world, http2::Server& server, http2::LocalClient& own) {
  const Methods methods{world, server, own};
  methods.add_with<v3lockpb::LockRequest>("/v3lockpb.Lock/Lock", lock);
  methods.add("/v3lockpb.Lock/Unlock", unlock);
  methods.add_with<election::CampaignRequest>("/v3electionpb.Election/Campaign", campaign);
  methods.add("/v3electionpb.Election/Proclaim", proclaim);
  methods.add("/v3electionpb.Election/Resign", resign);
  methods.add("/v3electionpb.Election/Leader", find_leader);
  methods.add_with<election::LeaderRequest>("/v3electionpb.Election/Observe", observe);
}

}  // namespace plumbline::locks
