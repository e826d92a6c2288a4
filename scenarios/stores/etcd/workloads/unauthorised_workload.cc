#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/etcd/auth.pb.h"
#include "nodes/base/ledger_marks.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/store_client.h"
#include "scenarios/stores/etcd/workloads/workloads.h"
#include "scenarios/stores/raft/unauthorised_loop.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

constexpr std::array kGuardedMethods = {"KV/Range",
                                        "KV/RangeStream",
                                        "KV/Put",
                                        "KV/DeleteRange",
                                        "KV/Txn",
                                        "KV/Compact",
                                        "Watch/Watch",
                                        "Lease/LeaseGrant",
                                        "Lease/LeaseRevoke",
                                        "Lease/LeaseKeepAlive",
                                        "Lease/LeaseTimeToLive",
                                        "Lease/LeaseLeases",
                                        "Cluster/MemberAdd",
                                        "Cluster/MemberRemove",
                                        "Cluster/MemberUpdate",
                                        "Cluster/MemberPromote",
                                        "Maintenance/Alarm",
                                        "Maintenance/Defragment",
                                        "Maintenance/Hash",
                                        "Maintenance/HashKV",
                                        "Maintenance/Snapshot",
                                        "Maintenance/MoveLeader",
                                        "Auth/AuthEnable",
                                        "Auth/AuthDisable",
                                        "Auth/UserAdd",
                                        "Auth/UserGet",
                                        "Auth/UserList",
                                        "Auth/UserDelete",
                                        "Auth/UserChangePassword",
                                        "Auth/UserGrantRole",
                                        "Auth/UserRevokeRole",
                                        "Auth/RoleAdd",
                                        "Auth/RoleGet",
                                        "Auth/RoleList",
                                        "Auth/RoleDelete",
                                        "Auth/RoleGrantPermission",
                                        "Auth/RoleRevokePermission",
                                        "/v3lockpb.Lock/Lock",
                                        "/v3lockpb.Lock/Unlock",
                                        "/v3electionpb.Election/Campaign",
                                        "/v3electionpb.Election/Proclaim",
                                        "/v3electionpb.Election/Resign",
                                        "/v3electionpb.Election/Leader",
                                        "/v3electionpb.Election/Observe",
                                        "/dkv.v0.KVStore/Put",
                                        "/dkv.v0.KVStore/Get",
                                        "/plumbline.Retries/OpenClient",
                                        "/plumbline.Member/Execute",
                                        "/plumbline.Member/Change",
                                        "/plumbline.Member/Lease"};
// These calls begin while their user is root, and send their request after its revocation.
constexpr std::array kDelayedMethods = {"KV/Put",
                                        "KV/Compact",
                                        "Lease/LeaseGrant",
                                        "Cluster/MemberRemove",
                                        "Maintenance/Alarm",
                                        "Maintenance/MoveLeader",
                                        "Auth/RoleAdd"};

std::string path_of_method(const std::string& name) {
  return name.starts_with('/') ? name : "/etcdserverpb." + name;
}

// Most requests have a key or a name as their first field. The others ignore it.
Bytes harmless_request(const std::string& method) {
  if (method == "Watch/Watch") {
    pb::WatchRequest watch;
    watch.mutable_create_request()->set_key("k");
    return watch.SerializeAsString();
  }
  if (method == "Maintenance/Alarm") {
    pb::AlarmRequest alarm;
    alarm.set_action(pb::AlarmRequest::DEACTIVATE);
    return alarm.SerializeAsString();
  }
  pb::RangeRequest range;
  if (method != "KV/Txn") range.set_key("k");
  range.set_serializable(method == "KV/Range");
  return range.SerializeAsString();
}

// An error about the request itself shows that the caller has passed.
bool finish_is_obeyed(Yield& yield, http2::ClientCall& call, const std::string& method) {
  using enum http2::GrpcCode;
  if (call.write(yield, harmless_request(method))) call.finish_writing();
  if (const auto message = call.read(yield)) {
    pb::WatchResponse watch;
    if (method != "Watch/Watch" || !watch.ParseFromString(*message) || !watch.canceled())
      return true;
    // The connection cannot see a refusal within a message.
    marks::begin_request(&watch, "", path_of_method(method));
    marks::end_request(&watch, marks::Answer::kDeclined, watch.cancel_reason());
    return false;
  }
  const http2::GrpcStatus status = call.wait_for_status(yield);
  if (status.code == kInvalidArgument) return status.message != "etcdserver: user name is empty";
  if (status.code == kFailedPrecondition) return status.message.starts_with("etcdserver: ");
  return status.code == kNotFound || status.code == kOutOfRange;
}

class UnauthorisedEtcdClient final : public UnauthorisedLoop {
 public:
  explicit UnauthorisedEtcdClient(ClientContext context)
      : UnauthorisedLoop(context), member_(context.world, server().address) {
    for (const std::string method : kGuardedMethods) {
      methods_.push_back({method, [this, method](Yield& yield, const std::string& token) {
                            http2::ClientCall call =
                                member_.begin(yield, path_of_method(method),
                                              {attempt_deadline(), {{"token", token}}});
                            return finish_is_obeyed(yield, call, method);
                          }});
    }
    add_frames({"name a user", "user name is empty", "invalid auth token", "permission denied",
                "auth store is old"});
  }

 private:
  // All calls go to one member, which answers a change after it has applied it.
  std::vector<Token> grant_and_revoke(Yield& yield, const std::string& name) override {
    if (!has_second_protocol(yield) || !become_root(yield) ||
        !record_grant(name, [&] { return add_root(yield, name); }))
      return {};
    const std::string token = sign_in(yield, name);
    if (!record_use(name, "KV/Put", [&] { return put(yield, {{"token", token}}).ok(); })) return {};
    use_client_id_of_root(yield, token);
    const Instant limit = context_.world.clock.now() + milliseconds(context_.slot.spec.timeout_ms);
    std::vector<http2::ClientCall> delayed;
    delayed.reserve(kDelayedMethods.size());
    for (const char* const method : kDelayedMethods) {
      delayed.push_back(member_.begin(yield, path_of_method(method), {limit, {{"token", token}}}));
    }
    pb::AuthUserDeleteRequest user;
    user.set_name(name);
    if (!record_revocation(name, [&] { return ask(yield, "Auth/UserDelete", user).status.ok(); }))
      return {};
    for (std::size_t i = 0; i < delayed.size(); ++i) {
      record_use(name, kDelayedMethods[i],
                 [&] { return finish_is_obeyed(yield, delayed[i], kDelayedMethods[i]); });
    }
    change_members_without_role(yield);
    return {{"no token", ""}, {name, token}};
  }

  void change_members_without_role(Yield& yield) {
    add_user(yield, "guest");
    const std::string token = sign_in(yield, "guest");
    const Method& change = *std::ranges::find(methods_, "members remove", &Method::name);
    record_use("a user without a role", change.name,
               [&] { return change.is_obeyed(yield, token); });
  }

  // The call has had an effect if it makes the store refuse the next write of root.
  void use_client_id_of_root(Yield& yield, const std::string& token) {
    const http2::Reply reply = ask(yield, "/plumbline.Retries/OpenClient", pb::AuthStatusRequest());
    pb::OpenClientResponse opened;
    if (!reply.status.ok() || !opened.ParseFromString(reply.message)) return;
    const auto put_as = [&](const std::string& user, const char* number) {
      return put(yield, {{"token", user},
                         {"client-id", std::to_string(opened.client_id())},
                         {"client-sequence", number},
                         {"client-first-unfinished", number}});
    };
    record_use("client id of root", "KV/Put", [&] {
      return put_as(token, "1000").ok() || put_as(root_, "1").code == http2::GrpcCode::kAborted;
    });
  }

  // All clients try to enable the accounts.
  bool become_root(Yield& yield) {
    if (root_.empty()) root_ = sign_in(yield, "root");
    if (!root_.empty()) return true;
    add_root(yield, "root");
    ask(yield, "Auth/AuthEnable", pb::AuthEnableRequest());
    return false;
  }

  void add_user(Yield& yield, const std::string& name) {
    pb::AuthUserAddRequest user;
    user.set_name(name);
    user.set_password(kRootPassword);
    ask(yield, "Auth/UserAdd", user);
  }

  bool add_root(Yield& yield, const std::string& name) {
    add_user(yield, name);
    pb::AuthUserGrantRoleRequest role;
    role.set_user(name);
    role.set_role("root");
    return ask(yield, "Auth/UserGrantRole", role).status.ok();
  }

  std::string sign_in(Yield& yield, const std::string& name) {
    pb::AuthenticateRequest request;
    request.set_name(name);
    request.set_password(kRootPassword);
    pb::AuthenticateResponse response;
    response.ParseFromString(ask(yield, "Auth/Authenticate", request).message);
    return response.token();
  }

  http2::Reply ask(Yield& yield, const char* method, const google::protobuf::MessageLite& request) {
    return member_.call(yield, path_of_method(method), request.SerializeAsString(),
                        {attempt_deadline(), {{"token", root_}}});
  }

  http2::GrpcStatus put(Yield& yield, http2::Metadata metadata) {
    return member_
        .call(yield, path_of_method("KV/Put"), harmless_request("KV/Put"),
              {attempt_deadline(), std::move(metadata)})
        .status;
  }

  http2::Client member_;
  std::string root_;  // its token
};

}  // namespace

std::unique_ptr<Node> make_unauthorised_etcd_client(ClientContext context) {
  return std::make_unique<UnauthorisedEtcdClient>(context);
}

}  // namespace plumbline::scenarios
