// The first of two checks of a call. The guard finds the user by token or certificate, checks that
// the method is for this user, and attaches the user to the call as its origin. The state machine
// checks again at the command's place in the log (permissions.cc), because the accounts may change
// between the two.

#include "nodes/etcd/auth/guard.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "network/http2/local_client.h"
#include "nodes/base/base64.h"
#include "nodes/base/marks.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"
#include "nodes/base/why.h"
#include "nodes/etcd/response.h"
#include "nodes/service/access/secrets.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/memory_budget.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::etcd {
namespace {

using access::Denial;
using http2::GrpcCode;
using http2::GrpcStatus;

const trace::Probe kCallerUnknown{"auth.caller_unknown", trace::Probe::Need::kOptional};

constexpr char kTokenName[] = "token";
constexpr Duration kHashWaitsForLeader = seconds(1);
constexpr std::string_view kSnapshotMethod = "/etcdserverpb.Maintenance/Snapshot";
constexpr char kNoSnapshot[] =
    "this member reaches no leader, so a snapshot could lack acknowledged writes; ask another "
    "member, or start a majority. If the majority is permanently lost, stop the survivors, find "
    "the latest log with `plumbd inspect DIR`, and run `plumbd recover DIR` on it (with etcd's "
    "flags: start it with --force-new-cluster)";

enum class Callers : std::uint8_t {
  kAnyone,
  kMembers,
  kWatchers,  // anyone, because each watcher of a stream is refused by itself
  kUsers,
  kRootHere,  // the method changes nothing and shows no keys, so it needs no leader
  kRoot,
};

struct MethodRule {
  std::string_view prefix;
  Callers callers;
};
// The first that matches counts. All other methods are for root.
constexpr std::array kMethodRules = {
    MethodRule{"/etcdserverpb.KV/Compact", Callers::kRoot},
    MethodRule{"/etcdserverpb.KV/", Callers::kUsers},
    MethodRule{"/plumbline.Member/", Callers::kMembers},
    MethodRule{"/etcdserverpb.Lease/", Callers::kUsers},
    MethodRule{"/etcdserverpb.Watch/", Callers::kWatchers},
    MethodRule{"/v3lockpb.", Callers::kUsers},
    MethodRule{"/v3electionpb.", Callers::kUsers},
    MethodRule{"/plumbline.Retries/", Callers::kUsers},
    // Health checks list the alarms. The method itself lets only root change them.
    MethodRule{"/etcdserverpb.Maintenance/Alarm", Callers::kUsers},
    MethodRule{"/etcdserverpb.Maintenance/Hash", Callers::kRootHere},
    MethodRule{"/etcdserverpb.Auth/UserGet", Callers::kUsers},
    MethodRule{"/etcdserverpb.Auth/RoleGet", Callers::kUsers},
    MethodRule{"/etcdserverpb.Auth/Authenticate", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Auth/AuthStatus", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Cluster/MemberList", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Maintenance/Status", Callers::kAnyone},
    MethodRule{"/grpc.health.", Callers::kAnyone},
    MethodRule{"/grpc.reflection.", Callers::kAnyone},
    MethodRule{"/dkv.v0.KVStore/", Callers::kUsers},
    MethodRule{"/dkv.v0.ClusterService/", Callers::kAnyone},
};

Callers callers_of(const std::string& method) {
  for (const MethodRule& rule : kMethodRules) {
    if (method.starts_with(rule.prefix)) return rule.callers;
  }
  return Callers::kRoot;
}

// R-etcd-23
GrpcStatus read_attempt(const http2::ServerCall& call, machine::Attempt& attempt) {
  const std::string* const client = http2::find(call.metadata(), "client-id");
  const std::string* const sequence = http2::find(call.metadata(), "client-sequence");
  // Alone, a name like client-id may be one that an application sends for its own purposes.
  if (sequence == nullptr) return {};
  const std::string* const unfinished = http2::find(call.metadata(), "client-first-unfinished");
  const auto number = [](const std::string* text) {
    return text == nullptr ? 0 : parse_number<std::uint64_t>(*text).value_or(0);
  };
  attempt = {SessionId(number(client)), Sequence(number(sequence)),
             Sequence(unfinished == nullptr ? 1 : number(unfinished))};
  if (!attempt.session || !attempt.first_unfinished ||
      attempt.first_unfinished > attempt.sequence) {
    return {GrpcCode::kInvalidArgument,
            "client-id must be a number from /plumbline.Retries/OpenClient, and "
            "1 <= client-first-unfinished <= client-sequence"};
  }
  const std::string& method = call.method();
  const bool is_repeatable = method == "/etcdserverpb.KV/Put" || method == "/etcdserverpb.KV/Txn" ||
                             method == "/etcdserverpb.KV/DeleteRange";
  if (!is_repeatable) attempt = {};
  return {};
}

}  // namespace

std::string token_in(const http2::Metadata& metadata) {
  const std::string* token = http2::find(metadata, kTokenName);
  if (token == nullptr) token = http2::find(metadata, "authorization");
  if (token == nullptr) return {};
  constexpr std::string_view kBearer = "Bearer ";
  return token->substr(token->starts_with(kBearer) ? kBearer.size() : 0);
}

http2::Metadata member_credentials(const access::Accounts& accounts) {
  if (!accounts.enabled()) return {};
  return {{kTokenName, encode_base64(access::sign(accounts.state().key, "member"))}};
}

bool are_member_credentials(const access::Accounts& accounts, const http2::Metadata& sent) {
  return !accounts.enabled() ||
         are_equal_secrets(token_in(sent), token_in(member_credentials(accounts)));
}

GrpcStatus check_root(const replica::Group& group, BytesView origin) {
  const access::Accounts& accounts = machine_of(group).accounts();
  const access::Denied denial = accounts.check_role(decode_origin(origin).caller, access::kRoot);
  return denial ? grpc_status(*denial) : GrpcStatus();
}

Guard::Guard(World& world, const replica::Group& group, Executor& executor, http2::Server& server,
             const AccountOptions& options)
    : world_(world),
      group_(group),
      executor_(executor),
      options_(options),
      tokens_(world.clock, options, memory_of(world)->calls_max()) {
  server.wrap(
      [this](Yield& yield, http2::ServerCall& call, const std::function<GrpcStatus()>& next) {
        GrpcStatus admitted = admit(yield, call);
        return admitted.ok() ? next() : admitted;
      });
  // Each message of a stream is a use of its token.
  server.on_message([this](const http2::Metadata& metadata) {
    if (accounts().enabled()) tokens_.prolong(token_in(metadata));
  });
}

const access::Accounts& Guard::accounts() const { return machine_of(group_).accounts(); }

bool Guard::shuts_out(const Stream& client) const {
  return options_.are_required && !accounts().enabled() &&
         origin_of(client) == StreamOrigin::kRemote;
}

Guard::Identity Guard::identify(const std::string& token, const std::string& certified) {
  Identity identity;
  if (token.empty()) {
    if (is_utf8(certified)) identity.caller.user = certified;
  } else if (auto caller = tokens_.verify(accounts().state().key, token)) {
    identity.caller = std::move(*caller);
  } else if (accounts().enabled()) {
    return {.denied = Denial::kInvalidToken};
  }
  identity.denied = accounts().check_user(identity.caller);
  return identity;
}

// A member that lags may not know the user yet, nor the key that has signed its token.
GrpcStatus Guard::identify(Yield& yield, const std::string& token, const std::string& certified,
                           Instant deadline, Identity& identity) {
  identity = identify(token, certified);
  if (!identity.denied && (token.empty() || !identity.caller.user.empty())) return {};
  world_.trace.reached(kCallerUnknown);
  const replica::Reply reply = executor_.catch_up(yield, deadline);
  if (reply.how != replica::Ended::kDone) return failure_to_begin(reply);
  identity = identify(token, certified);
  return {};
}

Origin Guard::origin_for(access::Caller caller) const {
  return {.caller = std::move(caller), .is_binding = group_.protocol() > raft::kFirstProtocol};
}

// A member that cannot tell whether its accounts are new enough refuses the call.
GrpcStatus Guard::wait_for_accounts(Yield& yield, const http2::ServerCall& call, bool newest) {
  // Until a restarted member has replayed its log, its accounts may have rights that were revoked.
  if (!newest && group_.has_replayed()) return {};
  const replica::Reply reply = newest ? executor_.catch_up(yield, call.deadline())
                                      : executor_.catch_up_once(yield, call.deadline());
  if (reply.how == replica::Ended::kDone) return {};
  // etcdctl would repeat this call for ever after UNAVAILABLE.
  if (call.method() == kSnapshotMethod)
    return {GrpcCode::kFailedPrecondition, because(why::kHindered, kNoSnapshot)};
  return failure_to_begin(reply);
}

GrpcStatus Guard::admit(Yield& yield, http2::ServerCall& call) {
  // The services trust this entry, so a value that the client has sent must not reach them.
  call.set_metadata(kOriginName, {});
  // The node's own calls have no origin. It makes them for clients that it has admitted.
  if (shuts_out(call.stream()) && dynamic_cast<const KnowsOrigin*>(&call.stream()) != nullptr) {
    const replica::Reply reply = executor_.catch_up(yield, call.deadline());
    if (reply.how != replica::Ended::kDone) return failure_to_begin(reply);
    if (shuts_out(call.stream())) return {GrpcCode::kFailedPrecondition, kShutOut};
  }
  const Callers callers = callers_of(call.method());
  if (callers == Callers::kAnyone) return {};
  if (callers == Callers::kMembers) {
    // Methods that change something check again, with Executor::admit_member().
    const bool is_member = wait_for_accounts(yield, call, /*newest=*/false).ok() &&
                           are_member_credentials(accounts(), call.metadata());
    return is_member ? GrpcStatus() : forward::only_for_members();
  }
  const std::string token = token_in(call.metadata());
  if (callers == Callers::kRootHere) {
    executor_.catch_up(yield, std::min(call.deadline(), world_.clock.now() + kHashWaitsForLeader));
  }
  // A snapshot relies on this too: it has each write that was acknowledged before the call.
  GrpcStatus status = wait_for_accounts(yield, call, callers == Callers::kRoot);
  if (!status.ok()) return status;
  Identity identity;
  status = identify(yield, token, http2::certified_name_of(call), call.deadline(), identity);
  if (!status.ok()) return status;
  if (!identity.denied && callers >= Callers::kRootHere) {
    identity.denied = accounts().check_role(identity.caller, access::kRoot);
  }
  if (identity.denied && (callers != Callers::kWatchers || !token.empty())) {
    return grpc_status(*identity.denied);
  }
  Origin origin = origin_for(std::move(identity.caller));
  status = read_attempt(call, origin.attempt);
  // The machine checks requests about keys in any case. So anonymous ones need no origin in the
  // log.
  const bool is_about_keys =
      call.method().starts_with("/etcdserverpb.KV/") || call.method().starts_with("/dkv.v0.");
  if (callers == Callers::kUsers && is_about_keys && !origin.attempt.session)
    origin.is_binding = false;
  call.set_metadata(kOriginName, encode(origin));
  // Locks and elections call other methods with this token.
  if (accounts().enabled() && call.method().starts_with("/v3")) {
    call.set_metadata(kTokenName, tokens_.issue_for_self(accounts().state().key, origin.caller));
  }
  if (accounts().enabled()) marks::may_stall(yield, "auth.admitted");
  return status;
}

GrpcStatus Guard::find_origin(Yield& yield, const http1::Request& request, Bytes& origin) {
  if (executor_.catch_up_once(yield, Instant::never()).how != replica::Ended::kDone)
    return failure_of({.how = replica::Ended::kNotLeader});
  Identity identity;
  GrpcStatus known = identify(yield, token_in(request.headers), request.certified_name,
                              Instant::never(), identity);
  if (!known.ok()) return known;
  if (identity.denied) return grpc_status(*identity.denied);
  origin = encode(Origin{.caller = std::move(identity.caller)});
  return {};
}

Result<Bytes> Guard::authorize(const Stream& client, BytesView token, replica::Subject subject) {
  if (shuts_out(client)) return Error{Errc::kInvalid, kShutOut};
  Identity identity = identify(std::string(token), peer_name_of(client));
  if (!identity.denied && subject == replica::Subject::kMembers) {
    identity.denied = accounts().check_role(identity.caller, access::kRoot);
  }
  if (identity.denied == Denial::kNoUserName) {
    return Error{
        Errc::kInvalid,
        because(why::kByModel, "the store has accounts; name a user, as with plumbctl --user")};
  }
  if (identity.denied) return Error{Errc::kInvalid, grpc_status(*identity.denied).message};
  return identity.caller.user.empty() ? Bytes() : encode(origin_for(std::move(identity.caller)));
}

}  // namespace plumbline::etcd
