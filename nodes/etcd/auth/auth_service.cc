#include "nodes/etcd/auth/auth_service.h"

#include <optional>
#include <utility>

#include "network/etcd/auth.pb.h"
#include "nodes/base/base64.h"
#include "nodes/base/why.h"
#include "nodes/etcd/response.h"
#include "nodes/service/access/secrets.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;
using access::Denial;
using http2::GrpcCode;
using http2::GrpcStatus;

const trace::Probe kAccountsChanged{"auth.accounts_changed", trace::Probe::Need::kOptional};

bool wants_password(const pb::AuthUserAddRequest& request) {
  return !request.options().no_password();
}
bool wants_password(const pb::AuthUserChangePasswordRequest& /*request*/) { return true; }

}  // namespace

AuthService::AuthService(World& world, const replica::Group& group, Executor& executor,
                         const Guard& guard, http2::Server& server, const AccountOptions& options)
    : world_(world), group_(group), executor_(executor), guard_(guard), options_(options) {
  const auto add = [&](const std::string& name, AccountMethod method) {
    server.add("/etcdserverpb.Auth/" + name, [this, method](Yield& yield, http2::ServerCall call) {
      return answer(yield, call, method);
    });
  };
  add("AuthEnable", AccountMethod::kEnable);
  add("AuthDisable", AccountMethod::kDisable);
  add("AuthStatus", AccountMethod::kStatus);
  add("UserAdd", AccountMethod::kUserAdd);
  add("UserGet", AccountMethod::kUserGet);
  add("UserList", AccountMethod::kUserList);
  add("UserDelete", AccountMethod::kUserDelete);
  add("UserChangePassword", AccountMethod::kUserChangePassword);
  add("UserGrantRole", AccountMethod::kUserGrantRole);
  add("UserRevokeRole", AccountMethod::kUserRevokeRole);
  add("RoleAdd", AccountMethod::kRoleAdd);
  add("RoleGet", AccountMethod::kRoleGet);
  add("RoleList", AccountMethod::kRoleList);
  add("RoleDelete", AccountMethod::kRoleDelete);
  add("RoleGrantPermission", AccountMethod::kRoleGrantPermission);
  add("RoleRevokePermission", AccountMethod::kRoleRevokePermission);
  server.add("/etcdserverpb.Auth/Authenticate",
             [this](Yield& yield, http2::ServerCall call) { return authenticate(yield, call); });
}

GrpcStatus AuthService::answer(Yield& yield, http2::ServerCall& call, AccountMethod method) {
  std::optional<Bytes> message = call.read(yield);
  if (!message) return http2::malformed_request();
  if (GrpcStatus status = prepare(yield, call, method, *message); !status.ok()) return status;
  const Executor::Answer answer = executor_.answer(
      yield, {Method::kAccounts, account_request(method, *message), origin_in(call.metadata())},
      call.deadline());
  if (answer.status.ok() && method < AccountMethod::kStatus) world_.trace.reached(kAccountsChanged);
  if (answer.status.ok()) call.write(yield, header_at(group_, answer.revision) + answer.response);
  return answer.status;
}

// The signing key and salts are random, so they are drawn before the log, and all members store the
// same ones. A password is replaced by its hash here, and never enters the log.
GrpcStatus AuthService::prepare(Yield& yield, const http2::ServerCall& call, AccountMethod method,
                                Bytes& message) {
  if (method == AccountMethod::kDisable && options_.are_required) {
    return {GrpcCode::kFailedPrecondition,
            "only the accounts protect the public address of this member; add --client-cert-auth "
            "or --insecure first"};
  }
  const bool needs_secret = method == AccountMethod::kEnable || method == AccountMethod::kUserAdd ||
                            method == AccountMethod::kUserChangePassword;
  if (!needs_secret) return {};
  if (!options_.draw_secret) return {GrpcCode::kUnimplemented, "this store has no accounts"};
  if (method == AccountMethod::kEnable) {
    message = options_.draw_secret(kSigningKeyBytes);
    return {};
  }
  return method == AccountMethod::kUserAdd
             ? hash_password<pb::AuthUserAddRequest>(yield, call, message)
             : hash_password<pb::AuthUserChangePasswordRequest>(yield, call, message);
}

template <class Request>
GrpcStatus AuthService::hash_password(Yield& yield, const http2::ServerCall& call, Bytes& message) {
  Request request;
  if (!request.ParseFromString(message)) return http2::malformed_request();
  if (!wants_password(request)) {
    request.clear_hashedpassword();
  } else if (request.password().empty() && !request.hashedpassword().empty()) {
    if (!access::is_password_hash(decode_base64(request.hashedpassword()).value_or(Bytes()))) {
      return {GrpcCode::kInvalidArgument, "hashedPassword must be a hash by bcrypt, in Base64"};
    }
  } else {
    const Bytes salt = options_.draw_secret(access::kSaltBytes);
    std::optional<Bytes> hash;
    GrpcStatus status = run_bcrypt(yield, call, [&] {
      hash = access::hash_password(request.password(), salt, options_.bcrypt_cost);
    });
    if (!status.ok()) return status;
    if (!hash) return {GrpcCode::kInvalidArgument, "a password must not have a zero byte"};
    request.set_hashedpassword(encode_base64(*hash));
  }
  request.clear_password();
  message = request.SerializeAsString();
  return {};
}

// The token names the revision from before the comparison. So it is invalid from the start if the
// password changes meanwhile.
GrpcStatus AuthService::authenticate(Yield& yield, http2::ServerCall& call) {
  const std::optional<Bytes> message = call.read(yield);
  pb::AuthenticateRequest request;
  if (!message || !request.ParseFromString(*message)) return http2::malformed_request();
  // A member that lags could accept a password that has been changed.
  const replica::Reply reply = executor_.catch_up(yield, call.deadline());
  if (reply.how != replica::Ended::kDone) return failure_of(reply);
  if (!guard_.accounts().enabled()) return grpc_status(Denial::kNotEnabled);
  const Bytes key = guard_.accounts().state().key;
  const access::Caller caller{request.name(), guard_.accounts().state().revision};
  const access::Accounts::User* const user = guard_.accounts().find_user(caller.user);
  const Bytes hash = user == nullptr ? Bytes() : user->password;
  bool is_right = false;
  GrpcStatus status = run_bcrypt(yield, call, [&] {
    // The time of a refusal does not show whether the user exists.
    if (hash.empty())
      access::hash_password("", Bytes(access::kSaltBytes, 's'), options_.bcrypt_cost);
    is_right = !hash.empty() && access::is_password_of(request.password(), hash);
  });
  if (!status.ok()) return status;
  if (!is_right) return grpc_status(Denial::kWrongPassword);
  std::optional<std::string> token = guard_.tokens().issue(key, caller);
  if (!token) {
    return {GrpcCode::kFailedPrecondition,
            because(why::kByModel,
                    "this member cannot sign tokens; ask one that has priv-key in --auth-token")};
  }
  pb::AuthenticateResponse response;
  response.set_token(std::move(*token));
  call.write(yield, header_at(group_, group_.state().revision()) + response.SerializeAsString());
  return {};
}

GrpcStatus AuthService::run_bcrypt(Yield& yield, const http2::ServerCall& call,
                                   const std::function<void()>& work) {
  const bool is_awaited = world_.workers.run_for_client(yield, ClientWork::kPassword,
                                                        call.cancellation(), [&] { work(); });
  return is_awaited ? GrpcStatus() : GrpcStatus{GrpcCode::kCancelled, "the client has left"};
}

}  // namespace plumbline::etcd
