#include "nodes/etcd/guard.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "nodes/access/secrets.h"
#include "nodes/base/base64.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/utf8.h"
#include "nodes/etcd/response.h"
#include "nodes/world/certified_stream.h"
#include "nodes/world/stream_origin.h"

namespace plumbline::etcd {
namespace {

using access::Denial;
using http2::GrpcCode;
using http2::GrpcStatus;

constexpr char kTokenName[] = "token";
// A backup must be possible without a majority.
constexpr Duration kRootWaitsForLeader = seconds(1);

enum class Callers : std::uint8_t {
  kAnyone,
  kMembers,
  kWatchers,  // anyone, because each watcher of a stream is refused by itself
  kUsers,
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
    MethodRule{"/etcdserverpb.Auth/UserGet", Callers::kUsers},
    MethodRule{"/etcdserverpb.Auth/RoleGet", Callers::kUsers},
    MethodRule{"/etcdserverpb.Auth/Authenticate", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Auth/AuthStatus", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Cluster/MemberList", Callers::kAnyone},
    MethodRule{"/etcdserverpb.Maintenance/Status", Callers::kAnyone},
    MethodRule{"/grpc.health.", Callers::kAnyone},
    // Its calls have no caller, so the machine refuses those about keys.
    MethodRule{"/dkv.v0.", Callers::kAnyone},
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

Guard::Guard(World& world, const replica::Group& group, Executor& executor, http2::Server& server,
             const AccountOptions& options)
    : world_(world),
      group_(group),
      executor_(executor),
      options_(options),
      tokens_(world.clock, options) {
  server.wrap(
      [this](Yield& yield, http2::ServerCall& call, const std::function<GrpcStatus()>& next) {
        GrpcStatus admitted = admit(yield, call);
        return admitted.ok() ? next() : admitted;
      });
}

const access::Accounts& Guard::accounts() const {
  return static_cast<const Machine&>(group_.state()).accounts();
}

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
  const replica::Reply reply = executor_.catch_up(yield, deadline);
  if (reply.how != replica::Ended::kDone) return failure_of({.how = replica::Ended::kNotLeader});
  identity = identify(token, certified);
  return {};
}

bool Guard::is_member(Yield& yield, const std::string& token, Instant deadline) {
  // A leader that has just started may not have applied the entry that enables the accounts.
  if (executor_.leads() && executor_.catch_up_once(yield, deadline).how != replica::Ended::kDone) {
    return false;
  }
  return !accounts().enabled() ||
         access::are_equal_secrets(token, token_in(member_credentials(accounts())));
}

GrpcStatus Guard::admit(Yield& yield, http2::ServerCall& call) {
  call.set_metadata(kOriginName, {});
  // The node's own calls have no origin. It makes them for clients that it has admitted.
  if (shuts_out(call.stream()) && dynamic_cast<const KnowsOrigin*>(&call.stream()) != nullptr) {
    const bool knows = executor_.catch_up(yield, call.deadline()).how == replica::Ended::kDone;
    if (!knows) return failure_of({.how = replica::Ended::kNotLeader});
    if (shuts_out(call.stream())) return {GrpcCode::kFailedPrecondition, kShutOut};
  }
  const Callers callers = callers_of(call.method());
  if (callers == Callers::kAnyone) return {};
  const std::string token = token_in(call.metadata());
  if (callers == Callers::kMembers) {
    if (is_member(yield, token, call.deadline())) return {};
    return {GrpcCode::kUnauthenticated, "only members of the store may call this method"};
  }
  if (callers == Callers::kRoot) {
    // The machine does not decide all of these again, so the newest accounts must.
    executor_.catch_up(yield, std::min(call.deadline(), world_.clock.now() + kRootWaitsForLeader));
  }
  Identity identity;
  GrpcStatus status =
      identify(yield, token, peer_name_of(call.stream()), call.deadline(), identity);
  if (!status.ok()) return status;
  if (!identity.denied && callers == Callers::kRoot) {
    identity.denied = accounts().check_role(identity.caller, access::kRoot);
  }
  if (identity.denied && (callers != Callers::kWatchers || !token.empty())) {
    return grpc_status(*identity.denied);
  }
  Origin origin{.caller = std::move(identity.caller)};
  status = read_attempt(call, origin.attempt);
  call.set_metadata(kOriginName, encode(origin));
  // Locks and elections call other methods with this token.
  if (accounts().enabled() && call.method().starts_with("/v3")) {
    call.set_metadata(kTokenName, tokens_.issue_for_self(accounts().state().key, origin.caller));
  }
  return status;
}

Result<Bytes> Guard::authorize(const Stream& client, BytesView token, replica::Subject subject) {
  if (shuts_out(client)) return Error{Errc::kInvalid, kShutOut};
  Identity identity = identify(std::string(token), peer_name_of(client));
  if (!identity.denied && subject == replica::Subject::kMembers) {
    identity.denied = accounts().check_role(identity.caller, access::kRoot);
  }
  if (identity.denied == Denial::kNoUserName) {
    return Error{Errc::kInvalid, "the store has accounts; name a user, as with plumbctl --user"};
  }
  if (identity.denied) return Error{Errc::kInvalid, grpc_status(*identity.denied).message};
  return encode(Origin{.caller = std::move(identity.caller)});
}

}  // namespace plumbline::etcd
